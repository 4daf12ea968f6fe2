package main

import (
	"cmp"
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	api "github.com/pleiad/pleiad/client/types"
)

// objectSource implements datasource.DataSource for a kind of document.
type objectSource struct{ noun }

func (s objectSource) Metadata(_ context.Context, _ datasource.MetadataRequest, resp *datasource.MetadataResponse) {
	resp.TypeName = s.typeName()
}

func (s objectSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	all := map[string]schema.Attribute{}
	for name, f := range s.fields() {
		if f.Identifies {
			all[name] = schema.StringAttribute{Required: f.Required, Optional: !f.Required, Description: f.Tag.Get("doc")}
		} else if isObserved(f) {
			all[name] = computed(attributeOf(f, f.Type).GetType(), f.Tag.Get("doc"))
		}
	}
	for name, doc := range s.outputs() {
		all[name] = computed(types.StringType, doc)
	}
	resp.Schema.Attributes = all
}

func computed(t attr.Type, doc string) schema.Attribute {
	switch t := t.(type) {
	case basetypes.ObjectType:
		return schema.ObjectAttribute{Computed: true, Description: doc, AttributeTypes: t.AttrTypes}
	case basetypes.MapType:
		return schema.MapAttribute{Computed: true, Description: doc, ElementType: t.ElemType}
	case basetypes.ListType:
		return schema.ListAttribute{Computed: true, Description: doc, ElementType: t.ElemType}
	case basetypes.NumberType:
		return schema.NumberAttribute{Computed: true, Description: doc}
	case basetypes.BoolType:
		return schema.BoolAttribute{Computed: true, Description: doc}
	}
	return schema.StringAttribute{Computed: true, Description: doc}
}

func (s objectSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	t := req.Config.Raw.Type()
	if state, err := s.read(ctx, attributesOf(req.Config.Raw), t); !report(&resp.Diagnostics, "Cannot read the "+s.kind.Noun(), err) {
		resp.State.Raw = state.object(t)
	}
}

func (s objectSource) read(ctx context.Context, config attributes, t tftypes.Type) (attributes, error) {
	key, err := s.key(config)
	if err != nil {
		return nil, err
	}
	state, err := s.find(ctx, key, t)
	if err != nil {
		return nil, err
	}
	// A comparison also has what an export leaves out, such as a cluster's version.
	c, err := s.soundPlan(ctx, state, api.ModeCompare)
	if err != nil {
		return nil, err
	}
	current, err := s.observed(c.Current, t)
	maps.Copy(state, current)
	maps.Copy(state, s.only(config, identifies))
	return state, cmp.Or(err, s.readOutputs(ctx, state))
}
