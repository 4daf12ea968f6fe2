package quota

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	// A key starts with a letter, so a comma between digits does not separate two lines.
	commaInNumber = regexp.MustCompile(`\d+(,\d+)+`)
	triplePattern = regexp.MustCompile(`^(vm\.device\.[[:xdigit:]]{4}:[[:xdigit:]]{4}|[^\s\pZ=:]+)[\s\pZ=:]+([-+]?[\d.]+(?:[eE][-+]?\d+)?)[\s\pZ]*(\pL*)$`)
)

// ParseTriples parses Photon's notation of the CLI: "vm.memory 4 GB, vm.cpu 2 COUNT". It reads sizes
// in all spellings of package input, and a built-in count needs no unit. Keys stay as they are, for
// the server to check. Errors start with field, e.g. "limits".
func ParseTriples(field, text string) ([]model.QuotaLineItem, error) {
	if number := commaInNumber.FindString(text); number != "" {
		_, err := input.Number(number)
		return nil, model.Errorf(model.CodeInvalidEntity, "%s: %v", field, err)
	}
	items := input.List(text)
	if len(items) == 0 {
		items = []string{""}
	}
	lines := make([]model.QuotaLineItem, len(items))
	for i, item := range items {
		words := triplePattern.FindStringSubmatch(item)
		if words == nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s[%d] must be a key, a value and a unit (was %q)", field, i, model.Clip(item)).
				WithAction(`write it like "vm.memory 4 GB, vm.cpu 2 COUNT"`)
		}
		key, unit := withDeviceKey(words[1]), model.Unit(words[3])
		value, err := input.Number(words[2])
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s: %v", lineName(field, i, key), err)
		}
		if unit == "" {
			if _, unit, _ = builtInKey(key); key == KeyDevices || strings.HasPrefix(key, KeyDevices+".") {
				unit = model.UnitCount
			}
			if unit != model.UnitCount {
				return nil, model.Errorf(model.CodeInvalidEntity, "%s has no unit; add GB or MB for a size, or COUNT", lineName(field, i, key))
			}
		}
		lines[i] = inStoredUnit(model.QuotaLineItem{Key: key, Value: value, Unit: unit})
	}
	if _, err := Parse(field, lines); err != nil {
		return nil, err
	}
	return lines, nil
}

// inStoredUnit converts a line in a unit such as gb, Gi or TB to one of the API's units. It leaves an
// unknown unit for Parse to refuse.
func inStoredUnit(l model.QuotaLineItem) model.QuotaLineItem {
	if strings.EqualFold(string(l.Unit), string(model.UnitCount)) {
		l.Unit = model.UnitCount
	}
	size := input.Unit(string(l.Unit))
	for _, u := range byteUnits {
		if size >= u.size {
			l.Value, l.Unit = l.Value*float64(size/u.size), u.unit
			break
		}
	}
	return l
}
