package lxd

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// StartVM implements hypervisor.Driver.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	action := "start VM " + id
	return d.call(ctx, action, changeTimeout, func(ctx context.Context) error {
		logFile := "lxc.log"
		err := change(ctx, d.api, id, once, func(inst *lxdapi.Instance) error {
			if inst.Type == typeMachine {
				logFile = "qemu.log"
			}
			return d.startWithLeases(ctx, inst)
		})
		if err == nil {
			return restoreModes(ctx, d.api, id)
		}

		_, explained := errors.AsType[*model.Error](err)
		if explained || !isAnswer(err) || errors.Is(err, hypervisor.ErrNotFound) {
			return err
		}
		log, logErr := readText(ctx, d.api, lxdapi.Path("instances", instanceName(id), "logs", logFile))
		if logErr != nil || log == "" {
			return startError(err, "")
		}
		return model.AsError(d.host.explain(action, startError(err, log))).With("log", last(logWarning.ReplaceAllString(log, ""), 2000))
	})
}

// startWithLeases looks at the leases first, because a start that fails on them leaves its routes on the host.
func (d *Driver) startWithLeases(ctx context.Context, inst *lxdapi.Instance) error {
	if err := d.leases.mend(ctx, d.api, inst); err != nil {
		return err
	}

	var err error
	if inst.Config[keyFirstRoutes] != "" {
		err = startBeforeRoutes(ctx, d.api, &d.routes, inst)
	} else {
		err = start(ctx, d.api, inst)
	}
	if leasesAreSpoiled(err) {
		return spoiledLeases()
	}

	return err
}

func start(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance) error {
	switch {
	case inst.StatusCode == lxdapi.Frozen:
		return setState(ctx, c, inst, "unfreeze", false, -1)
	case routesOf(inst) != "":
		return startWithRoutes(ctx, c, inst)
	case inst.StatusCode == lxdapi.Running:
		return nil
	}
	return setState(ctx, c, inst, "start", false, -1)
}

// logError matches an error in LXC's log. The reason follows the time, the module and the
// place in LXC's source.
var logError = regexp.MustCompile(`(?m)^lxc \S+ \S+ ERROR +\S+ - \S+ - (.+)$`)

// logWarning matches a warning in LXC's log. The cleanup after a failed start can log dozens.
var logWarning = regexp.MustCompile(`(?m)^lxc \S+ \S+ WARN .*\n`)

// qemuError matches the error for a virtual machine, in which the reason follows QEMU's command line.
var qemuError = regexp.MustCompile(`Failed to run: forklimits .*?: (?:: )?(.+)`)

// startError returns the reason of a failed start. LXD starts containers with a program of
// its own, and its error has only that program's command line; LXC's log has the reason.
func startError(err error, log string) error {
	if reason := qemuError.FindStringSubmatch(err.Error()); reason != nil {
		return fmt.Errorf("QEMU failed: %s", reason[1])
	}
	if !strings.Contains(err.Error(), " forkstart ") {
		return err
	}
	if strings.Contains(log, "lxc.hook.pre-start") {
		// LXD's own hook waits for LXD's database, and gives up after half a minute.
		return errors.New("LXD's start hook failed, probably because the host's disk is busy")
	}
	reason := logError.FindStringSubmatch(log)
	if reason == nil {
		return errors.New("LXC failed and logged no reason")
	}
	return fmt.Errorf("LXC reports: %s", reason[1])
}
