package server

import (
	"io"
	"regexp"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
)

func TestTenantQuotaIsItsOnlyTicket(t *testing.T) {
	admin := newTeam(t).admin
	cpus := func(n string) string { return " -l vm.cpu\u00a0" + n + "\u00a0COUNT" }
	admin.does("tenant create solo", "")
	admin.does("resource-ticket create -t solo -n gold"+cpus("64"), "")
	admin.does("tenant quota show solo", "64 COUNT")
	admin.does("tenant quota update solo"+cpus("32"), "")
	admin.does("resource-ticket list -t solo", `(?s)gold +vm.cpu 32 COUNT.*Total: 1`)
	admin.cannot("project create big -t solo -r GOLD"+cpus("40"), "in resource ticket gold")
	admin.does("-n project create half -t solo -p 50%", "")

	admin.does("resource-ticket create -t solo -n silver"+cpus("8"), "")
	admin.cannot("tenant quota set solo"+cpus("20"), "pleiad resource-ticket update")
	admin.does("tenant quota show solo", `(?s)gold.*silver|silver.*gold`)
}

func TestNothingSucceedsWithoutAnEffect(t *testing.T) {
	admin := newTeam(t).admin
	admin.cannot("user create nora --password-file "+saveFile(t, "two", []byte("a-long-password\nmy note\n")), "more than one line")
	admin.does("user create nora --password-file "+saveFile(t, "one", []byte("a-long-password\n")), "")
	admin.does("tenant create solo", "")
	admin.cannot("tenant iam add solo -p Nora -r viewer", "did you mean nora")
	admin.does("tenant iam add solo -p later -r viewer", "has no effect yet")
}

func TestNamesOfAKindInAnySpelling(t *testing.T) {
	admin := newTeam(t).admin
	image, err := io.ReadAll(controltest.KindImage(t, "MY_QUEUE", "v1.0.0", controltest.Queue, "type: QUEUE", "type: MY_QUEUE"))
	check(t, err)
	admin.does("-n image create -i EAGER "+saveFile(t, "queue", image), "")
	admin.does("-n cluster create -t acme -p web -n q -k my-queue -i queue --role Broker=1 --set MODE=Safe --set Size=20.0", "")
	admin.does("cluster show -t acme -p web q -o json", `"mode": "safe",\s+"size": "20"`)
	admin.does("cluster resize -t acme -p web q --role Console=2", "")
	admin.does("cluster pool resize -t acme -p web q Workers 3", "")
}

func TestMendedImageTakesTheName(t *testing.T) {
	admin := newTeam(t).admin
	upload := func(version, want string) string {
		image, err := io.ReadAll(controltest.KindImage(t, "QUEUE", version, controltest.Queue))
		check(t, err)
		return admin.does("image create -n queue -i EAGER "+saveFile(t, "queue", image), want)
	}
	upload("v1.0.0", "New QUEUE clusters use this image")
	said := upload("v1.0.1", `new QUEUE clusters still use the image queue-\w{8}`)
	admin.does("image show queue", "v1.0.1")
	admin.does(regexp.MustCompile(`'pleiad (.*)'`).FindStringSubmatch(said)[1], "")
	admin.does("-o json cluster create -t acme -p web -n q -k QUEUE", "v1.0.1")
}
