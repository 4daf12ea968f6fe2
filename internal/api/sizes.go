package api

import (
	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/model"
)

// size limits a field of a request. docs/reference/limits.md lists the sizes.
type size struct {
	characters int // of a string, or of each string in a list
	items      int // of a list or a map
	itemsEach  int // of each list in a map
	bytes      int // of all keys and strings in a map, including the maps in it
}

// maxBytesKey is the extension of OpenAPI that states size.bytes.
const maxBytesKey = "x-max-bytes"

var (
	nameSize  = size{characters: model.NameLimit}
	wordSize  = size{characters: 255} // ids, addresses, and names that other systems choose
	wordsSize = size{characters: 255, items: 1000}
	urlSize   = size{characters: 2048}
	loginSize = size{characters: maxLoginBody}
	mapSize   = size{items: 1000, bytes: 64 << 10}
	tableSize = size{characters: 255, itemsEach: 8, bytes: 64 << 10}
)

// sizes has the limits that struct tags do not state, by FIELD or, with precedence, by SCHEMA.FIELD.
// A body that is a list or a map has the field "". Services can have stricter rules.
var sizes = map[string]size{
	"": mapSize,

	"name": nameSize, "flavor": nameSize, "diskFlavor": nameSize, "vmFlavor": nameSize,
	"masterVmFlavor": nameSize, "workerVmFlavor": nameSize, "etcdVmFlavor": nameSize,

	"availabilityZone": wordSize, "backupId": wordSize, "clusterId": wordSize, "diskId": wordSize, "etcdClusterId": wordSize,
	"imageId": wordSize, "newImageId": wordSize, "sourceImageId": wordSize, "vmNetworkId": wordSize,
	"endpointIp": wordSize, "gateway": wordSize, "highIpStatic": wordSize, "lowIpStatic": wordSize,
	"podCidr": wordSize, "privateIpCidr": wordSize, "serviceCidr": wordSize,
	"fingerprint": wordSize, "registry": wordSize, "subject": wordSize, "type": wordSize, "unit": wordSize, "version": wordSize,
	"AttachedDiskCreateSpec.id": wordSize, "AttachedDiskCreateSpec.state": wordSize,

	"addOns": wordsSize, "additionalSubnetIds": wordsSize, "clusterIds": wordsSize, "disable": wordsSize, "dnsServerAddresses": wordsSize, "enable": wordsSize,
	"ClusterRules.flavors": wordsSize, "ClusterRules.types": wordsSize,
	"items": wordsSize, "names": wordsSize, "networks": wordsSize, "nodes": wordsSize, "subnets": wordsSize, "usageTags": wordsSize,
	"securityGroups":    {characters: 255, items: 200},
	"keys":              {characters: 64, items: 64},
	"omit":              {characters: 64, items: 16},
	"survivors":         {characters: 255, items: 2},
	"webhookProxyHosts": {characters: 255, items: 100},
	"webhookNetworks":   {characters: 255, items: 100},
	"tags":              {characters: 64},

	"document": {characters: sets.MaxDocument}, "documents": {characters: sets.MaxDocument}, "approved": wordsSize, "files": {characters: 4096},

	"url": urlSize, "nextPageLink": urlSize, "previousPageLink": urlSize,
	"httpProxy": {characters: 512}, "httpsProxy": {characters: 512}, "noProxy": {characters: 512}, "endpoints": {characters: 512},
	"dnsHosts": tableSize, "dnsZones": tableSize, "ntpServers": wordsSize, "passwords": mapSize, "searchDomains": wordsSize,
	"trustBundle": {characters: 64 << 10},
	"secret":      {characters: 256},

	"ChangeRequest.body": {items: 100, bytes: 512 << 10}, // the route that it is for has limits of its own

	"code": loginSize, "codeVerifier": loginSize, "deviceCode": loginSize, "refreshToken": loginSize,

	"addOnValues": mapSize, "arguments": mapSize, "devices": mapSize, "environment": mapSize, "extendedProperties": mapSize, "labels": mapSize,
	"flavors": mapSize, "hostLabels": mapSize, "metadata": mapSize, "pools": mapSize, "quotaItems": mapSize, "roleCounts": mapSize, "roleFlavors": mapSize, "settings": mapSize, "values": mapSize,
}

// limitSizes adds the sizes to the schema of a body, so that the OpenAPI document states them and
// requests are validated against them.
func limitSizes(schemas huma.Registry, body *huma.Schema) {
	limitField(schemas, body, sizes[""], map[string]bool{})
}

func limitField(schemas huma.Registry, s *huma.Schema, limit size, seen map[string]bool) {
	if s.Ref != "" {
		limitObject(schemas, s.Ref, seen)
		return
	}
	values, isMap := s.AdditionalProperties.(*huma.Schema)
	switch {
	case s.Type == huma.TypeString && s.Enum == nil:
		setLimit(&s.MaxLength, limit.characters)
	case s.Type == huma.TypeArray:
		setLimit(&s.MaxItems, limit.items)
		limitField(schemas, s.Items, size{characters: limit.characters}, seen)
	case isMap:
		setLimit(&s.MaxProperties, limit.items)
		if limit.bytes > 0 {
			s.Extensions = map[string]any{maxBytesKey: limit.bytes}
		}
		limitField(schemas, values, size{characters: limit.characters, items: limit.itemsEach}, seen)
	}
	s.PrecomputeMessages()
}

func limitObject(schemas huma.Registry, ref string, seen map[string]bool) {
	if seen[ref] {
		return
	}
	seen[ref] = true
	for field, s := range schemas.SchemaFromRef(ref).Properties {
		limitField(schemas, s, forField(sizes, ref, field), seen)
	}
}

// setLimit keeps the limit of a struct tag.
func setLimit(limit **int, to int) {
	if *limit == nil && to > 0 {
		*limit = &to
	}
}
