package vspheretest

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/vmware/govmomi/object"
	pbmmethods "github.com/vmware/govmomi/pbm/methods"
	pbmtypes "github.com/vmware/govmomi/pbm/types"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vapi/rest"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

// frontend serves HTTP, and passes calls to the simulator or to an override.
type frontend struct{ *Server }

func (s frontend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasPrefix(r.URL.Path, "/folder/"):
		s.serveFile(w, r, false)
		return
	case strings.HasPrefix(r.URL.Path, "/nfc/") && s.options.ESXi:
		s.serveDisk(w, r)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	answer := httptest.NewRecorder()
	if s.serveAPI(answer, r).LoseAnswer {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w) // the client may be gone
}

func (s frontend) serveMachine(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/folder/") {
		s.serveFile(w, r, true)
	} else {
		s.serveDisk(w, r)
	}
}

func (s frontend) serveAPI(w http.ResponseWriter, r *http.Request) Fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = Fault{}
	s.calls[""]++
	if strings.HasPrefix(r.URL.Path, rest.Path) {
		if s.calls["REST"]++; s.faults["REST"].Error != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return Fault{}
		}
	}
	for _, ds := range s.datastores {
		ds.Summary.FreeSpace = s.free[ds.Name] // the simulator counts thin disks in full
	}
	if r.Context().Err() == nil {
		s.model.Service.ServeMux.ServeHTTP(w, r)
		s.watcher.settle()
	}
	return s.current
}

// override is the base of objects whose methods replace or add to the simulator's.
type override struct {
	mo.ExtensibleManagedObject
	s *Server
}

func addOverrides(s *Server) {
	base := override{s: s}
	vms, storage, leases, services := &vmMethods{base}, &diskMethods{base}, &leaseMethods{base}, &serviceMethods{base}
	s.overrides = map[string]mo.Reference{
		"VirtualMachine": vms, "Folder": &folderMethods{base}, "VirtualDiskManager": storage,
		"ResourcePool": leases, "HttpNfcLease": leases,
		"AuthorizationManager": services, "SessionManager": services, "HostDateTimeSystem": services,
	}
	for _, o := range s.overrides {
		s.objects.Put(o)
	}
	s.objects.AddHandler(&s.watcher)
	s.objects.Handler = frontend{s}.dispatch
}

// readMethods matches the methods that the read-only account may call.
var readMethods = regexp.MustCompile(`^(Retrieve|Continue|Find|Has|Query|Log|CurrentTime)|View$`)

// dispatch is called by the simulator before each method.
func (s frontend) dispatch(ctx *simulator.Context, method *simulator.Method) (mo.Reference, types.BaseMethodFault) {
	s.calls[method.Name]++
	if ctx.Session == nil && method.Name != "Login" {
		if query, ok := method.Body.(*types.RetrievePropertiesEx); ok && s.options.ESXi {
			query.SpecSet = nil // ESXi returns nothing instead of a fault
		}
		return nil, nil
	}
	s.current = s.faults[method.Name]
	delete(s.faults, method.Name)
	target := s.objects.Get(method.This)
	if failure := s.refuse(ctx, method, target); failure != nil {
		return nil, failure
	}
	if wait, ok := method.Body.(*types.WaitForUpdatesEx); ok && wait.Version != "" {
		// A long poll would block all other requests.
		wait.Options = &types.WaitOptions{MaxWaitSeconds: new(int32(0))}
	}
	o := s.overrides[method.This.Type]
	if target == nil || o == nil || !reflect.ValueOf(o).MethodByName(strings.ReplaceAll(method.Name, "_", "")).IsValid() {
		return nil, s.current.Error
	}
	if method.This = o.Reference(); strings.HasSuffix(method.Name, "_Task") {
		return o, nil
	}
	return o, s.current.Error
}

// refuse returns the faults that vSphere raises and the simulator does not.
func (s frontend) refuse(ctx *simulator.Context, method *simulator.Method, target mo.Reference) types.BaseMethodFault {
	if ctx.Session != nil && ctx.Session.UserName == ReadOnlyUsername && !readMethods.MatchString(method.Name) {
		return &types.NoPermission{Object: &method.This, PrivilegeId: method.This.Type + "." + method.Name}
	}
	if s.options.ESXi && slices.Contains([]string{"CloneVM_Task", "InstantClone_Task", "MarkAsTemplate", "CreateFolder"}, method.Name) {
		return &types.NotSupported{}
	}
	if vm, ok := target.(*simulator.VirtualMachine); ok && vm.Runtime.ConnectionState == types.VirtualMachineConnectionStateDisconnected {
		return &types.HostNotConnected{}
	}
	if req, ok := method.Body.(*types.ReconfigureComputeResource_Task); ok {
		for _, change := range req.Spec.(*types.ClusterConfigSpecEx).RulesSpec {
			if rule, ok := change.Info.(*types.ClusterAntiAffinityRuleSpec); ok && len(rule.Vm) < 2 {
				return &types.InvalidArgument{InvalidProperty: "rule.vm"}
			}
		}
	}
	return nil
}

// serviceMethods adds privileges, clocks, tickets and storage policies.
type serviceMethods struct{ override }

func (m *serviceMethods) HasPrivilegeOnEntities(ctx *simulator.Context, req *types.HasPrivilegeOnEntities) soap.HasFault {
	known := object.AuthorizationRoleList(ctx.Map.Get(req.This).(*simulator.AuthorizationManager).RoleList).ByName("Admin").Privilege
	res := &types.HasPrivilegeOnEntitiesResponse{}
	var held []types.PrivilegeAvailability
	for _, id := range req.PrivId {
		granted := ctx.Session.UserName == Username && slices.Contains(known, id) && !slices.Contains(m.s.revoked, id)
		held = append(held, types.PrivilegeAvailability{PrivId: id, IsGranted: granted})
	}
	for _, ref := range req.Entity {
		res.Returnval = append(res.Returnval, types.EntityPrivilege{Entity: ref, PrivAvailability: held})
	}
	return &methods.HasPrivilegeOnEntitiesBody{Res: res}
}

func (m *serviceMethods) QueryDateTime(*types.QueryDateTime) soap.HasFault {
	return &methods.QueryDateTimeBody{Res: &types.QueryDateTimeResponse{Returnval: time.Now().Add(m.s.skew)}}
}

const fileTicket = "file-ticket"

func (m *serviceMethods) AcquireGenericServiceTicket(*types.AcquireGenericServiceTicket) soap.HasFault {
	ticket := types.SessionManagerGenericServiceTicket{Id: fileTicket, HostName: m.s.machine.Listener.Addr().String(), SslThumbprint: m.s.machine.thumbprint()}
	return &methods.AcquireGenericServiceTicketBody{Res: &types.AcquireGenericServiceTicketResponse{Returnval: ticket}}
}

func (m *serviceMethods) PbmCheckRequirements(req *pbmtypes.PbmCheckRequirements) soap.HasFault {
	res := &pbmtypes.PbmCheckRequirementsResponse{}
	for _, hub := range req.HubsToSearch {
		result := pbmtypes.PbmPlacementCompatibilityResult{Hub: hub}
		if hub.HubId != m.s.datastores[len(m.s.datastores)-1].Self.Value {
			result.Error = []types.LocalizedMethodFault{*localize(&types.NotSupported{})}
		}
		res.Returnval = append(res.Returnval, result)
	}
	return &pbmmethods.PbmCheckRequirementsBody{Res: res}
}
