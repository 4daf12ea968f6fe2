package terraform

import "testing"

const loginOutputs = `
output "config" { value = nonsensitive(base64decode(pleiad_cluster_login.shop.environment.files_base64["db.conf"])) }
output "keytab" { value = nonsensitive(substr(pleiad_cluster_login.shop.environment.files_base64["keytab"], 0, 4)) }
output "path"   { value = nonsensitive(pleiad_cluster_login.shop.environment.variables["DB_CONFIG"]) }
`

func TestLoginHasTheFilesOfItsType(t *testing.T) {
	const keytabHeader = "BQIA" // the bytes 5, 2 and 0

	s := newTeam(t)
	s.Write("outputs.tf", loginOutputs)
	s.Run(0, "apply -auto-approve", "0 added", `"keytab = ./keytab"`, keytabHeader, `"./db.conf"`)

	s.edit("team.tf", `= "shop"`, `= "shop"`+"\ndirectory = \"/etc/db\"")
	s.Run(0, "apply -auto-approve", "1 added", `"keytab = /etc/db/keytab"`, `"/etc/db/db.conf"`)
	s.Run(0, "plan -detailed-exitcode")
}
