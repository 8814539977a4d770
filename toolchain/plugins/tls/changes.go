package main

import (
	"reflect"
	"slices"
	"strings"
	"time"

	provider "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// changes compares what is wanted with what is recorded, defaults filled in on both sides.
func (k kind) changes(state, inputs property.Map, ignored []string) map[string]provider.PropertyDiff {
	before, after := k.settings(state), k.settings(inputs)
	changes := map[string]provider.PropertyDiff{}
	for name, input := range k.inputs {
		if slices.Contains(ignored, name) {
			continue
		}
		was, wasThere := before[name]
		is, isThere := after[name]
		if !is.HasComputed() && reflect.DeepEqual(plain(was), plain(is)) {
			continue
		}
		changes[name] = provider.PropertyDiff{Kind: difference(wasThere, isThere, input.replaces(was)), InputDiff: true}
	}
	return changes
}

// replaces returns whether a change of this input from the recorded value needs a new resource.
//
// The official plugin takes a recorded PEM with CRLF or surrounding text for the checksum that its early
// versions stored, and only updates it (internal/provider/common.go of terraform-provider-tls 4.2.1).
func (i input) replaces(recorded property.Value) bool {
	if !i.isPEM || !recorded.IsString() {
		return !i.updates
	}
	lines := strings.Split(strings.TrimSuffix(recorded.AsString(), "\n"), "\n")
	return isBoundary(lines[0], "BEGIN") && isBoundary(lines[len(lines)-1], "END")
}

func isBoundary(line, word string) bool {
	return strings.HasPrefix(line, "-----"+word+" ") && strings.HasSuffix(line, "-----")
}

func difference(wasThere, isThere, replaces bool) provider.DiffKind {
	switch {
	case !wasThere && replaces:
		return provider.AddReplace
	case !wasThere:
		return provider.Add
	case !isThere && replaces:
		return provider.DeleteReplace
	case !isThere:
		return provider.Delete
	case replaces:
		return provider.UpdateReplace
	}
	return provider.Update
}

// plain returns the value without secrets, dependencies and absent members, for comparison.
func plain(value property.Value) any {
	switch {
	case value.IsMap():
		members := map[string]any{}
		for name, member := range value.AsMap().All {
			if !member.IsNull() {
				members[name] = plain(member)
			}
		}
		return members
	case value.IsArray():
		items := []any{}
		for _, item := range value.AsArray().All {
			items = append(items, plain(item))
		}
		return items
	case value.IsString():
		return value.AsString()
	case value.IsNumber():
		return value.AsNumber()
	case value.IsBool():
		return value.AsBool()
	}
	return nil
}

// renewalDue returns whether the certificate is in its renewal period, or has expired.
func renewalDue(state property.Map, wanted settings, now time.Time) bool {
	recorded := state.Get("validityEndTime")
	if !recorded.IsString() || wanted["earlyRenewalHours"].HasComputed() {
		return false
	}
	end, err := time.Parse(time.RFC3339, recorded.AsString())
	if err != nil {
		return false
	}
	early := time.Duration(wanted.number("earlyRenewalHours")) * time.Hour
	return !now.Before(end.Add(-early))
}
