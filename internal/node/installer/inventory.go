package installer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// inventoryLabel marks the ConfigMaps with inventories. Its value is the add-on's name.
const inventoryLabel = "pleiad.io/inventory"

// inventory records what an add-on has installed. It is stored in the cluster, where the next
// leader finds it.
type inventory struct {
	// Objects are deleted with the add-on. They are listed before they are created.
	Objects []ref
	// Applied has the digests of the objects that need not be applied again. Even an unchanged
	// definition of a type is expensive for the API server.
	Applied []string
}

func inventoryRef(name string) ref {
	return ref{"v1", "ConfigMap", "kube-system", "pleiad-add-on-" + name}
}

// inventories returns the inventories by add-on.
func (a *API) inventories(ctx context.Context) (map[string]inventory, error) {
	var list struct {
		Items []struct {
			Metadata struct{ Labels map[string]string }
			Data     struct{ Inventory string }
		}
	}
	if err := a.do(ctx, http.MethodGet, "/api/v1/namespaces/kube-system/configmaps?labelSelector="+inventoryLabel, nil, &list); err != nil {
		return nil, fmt.Errorf("list the installed add-ons: %w", err)
	}
	all := map[string]inventory{}
	for _, item := range list.Items {
		name := item.Metadata.Labels[inventoryLabel]
		var inv inventory
		if err := json.Unmarshal([]byte(item.Data.Inventory), &inv); err != nil {
			return nil, fmt.Errorf("%s: %w", inventoryRef(name), err)
		}
		all[name] = inv
	}
	return all, nil
}

func (a *API) saveInventory(ctx context.Context, name string, inv inventory) error {
	text, err := json.Marshal(inv)
	if err != nil {
		return err
	}
	r := inventoryRef(name)
	content, err := json.Marshal(map[string]any{
		"apiVersion": r.APIVersion, "kind": r.Kind,
		"metadata": map[string]any{"name": r.Name, "labels": map[string]string{inventoryLabel: name}},
		"data":     map[string]string{"inventory": string(text)},
	})
	if err != nil {
		return err
	}
	return a.apply(ctx, r, content)
}
