package idp

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	objectSID = "objectSid"
	memberUID = "memberUid"
)

// primaryGroupAttributes name a user's primary group, which does not list the user as a member.
var primaryGroupAttributes = []string{objectSID, "primaryGroupID", "gidNumber"}

// findGroups follows memberships level by level, which works in any directory and tolerates cycles.
func (l *LDAP) findGroups(conn *ldap.Conn, user *ldap.Entry, id *Identity) error {
	primary, err := l.primaryGroup(conn, user, id)
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for level := l.containing(user.DN) + l.posixGroupsOf(user) + primary; level != ""; {
		found, err := search(conn, l.GroupBase, "(|"+level+")", l.GroupAttribute)
		if err != nil {
			return err
		}
		level = ""
		for _, g := range found {
			if !seen[g.DN] {
				seen[g.DN] = true
				l.addGroup(g, id)
				level += l.containing(g.DN)
			}
		}
		if len(seen) > maxGroups {
			return fmt.Errorf("%s is in more than %d groups; narrow groupBase", user.DN, maxGroups)
		}
	}
	return nil
}

func (l *LDAP) addGroup(group *ldap.Entry, id *Identity) {
	id.Answers = append(id.Answers, model.ProviderAnswer{Source: "group", Name: "dn", Value: group.DN})
	if name := group.GetEqualFoldAttributeValue(l.GroupAttribute); name == "" {
		id.warn("groups", group.DN+" has no attribute "+l.GroupAttribute+", so it has no name", "check groupAttribute")
	} else if !slices.Contains(id.Groups, name) {
		id.Groups = append(id.Groups, name)
	}
}

func isMemberUID(attribute string) bool { return strings.EqualFold(attribute, memberUID) }

// containing returns filters for the groups that list a DN.
func (l *LDAP) containing(dn string) (filters string) {
	for _, attribute := range l.MemberAttributes {
		if !isMemberUID(attribute) {
			filters += equals(attribute, dn)
		}
	}
	return filters
}

// posixGroupsOf returns filters for a user's groups of RFC 2307, if the settings ask for those.
func (l *LDAP) posixGroupsOf(user *ldap.Entry) string {
	if !slices.ContainsFunc(l.MemberAttributes, isMemberUID) {
		return ""
	}
	filters := equals(memberUID, user.GetEqualFoldAttributeValue(l.UsernameAttribute)) // in the entry's case, which counts here
	if gid := user.GetEqualFoldAttributeValue("gidNumber"); gid != "" {
		filters += "(&(objectClass=posixGroup)" + equals("gidNumber", gid) + ")"
	}
	return filters
}

// primaryGroup returns filters for a user's primary group in Active Directory, and for the groups
// that contain it. Those count even if the primary group itself is outside groupBase.
func (l *LDAP) primaryGroup(conn *ldap.Conn, user *ldap.Entry, id *Identity) (string, error) {
	sid := siblingSID(user.GetEqualFoldRawAttributeValue(objectSID), uint32(numberIn(user, "primaryGroupID")))
	if sid == nil {
		return "", nil
	}
	itself := equals(objectSID, string(sid))
	found, err := search(conn, domainOf(user.DN), itself, l.GroupAttribute)
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultReferral) {
		id.warn("groups", "the primary group counts only if it is below groupBase: "+err.Error(), "let bindDn read the whole domain")
		return itself, nil
	}
	if err != nil || len(found) == 0 {
		return itself, err
	}
	id.Answers = append(id.Answers, model.ProviderAnswer{Source: "user", Name: "primary group", Value: found[0].DN})
	return itself + l.containing(found[0].DN), nil
}

// siblingSID returns the binary SID with another relative id in the same domain, or nil. A SID has
// a header of eight bytes, the second of which counts the parts of four bytes that follow.
func siblingSID(sid []byte, relativeID uint32) []byte {
	if relativeID == 0 || len(sid) < 12 || len(sid) != 8+4*int(sid[1]) {
		return nil
	}
	return binary.LittleEndian.AppendUint32(slices.Clone(sid[:len(sid)-4]), relativeID)
}

// domainOf returns the DC= parts at the end of a DN, or else its last part.
func domainOf(dn string) string {
	parsed, err := ldap.ParseDN(dn)
	if err != nil || len(parsed.RDNs) == 0 {
		return dn
	}
	start := len(parsed.RDNs) - 1
	for start > 0 && strings.EqualFold(parsed.RDNs[start-1].Attributes[0].Type, "dc") {
		start--
	}
	return (&ldap.DN{RDNs: parsed.RDNs[start:]}).String()
}
