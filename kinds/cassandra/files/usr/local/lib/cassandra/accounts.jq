# Reads the roles that exist, and prints the statements after which exactly $accounts can log in.
# A user's group and password never change: a new password comes with a new name.
(map(select(.can_login) | {key: .role, value: (.member_of // [])}) | from_entries) as $groups
| [$accounts | splits("\n") | select(. != "") | split(" ") | {user: .[0], group: "pleiad-\(.[1])", password: .[2]}] as $wanted
| ($wanted[] | select($groups[.user] == null)
    | "CREATE ROLE IF NOT EXISTS '\(.user)' WITH LOGIN = true AND SUPERUSER = \(.group == "pleiad-admin") AND PASSWORD = '\(.password)';"),
  ($wanted[] | . as $account
    | select($groups[.user] // [] | index($account.group) | not) | "GRANT '\(.group)' TO '\(.user)';"),
  (($groups | keys) - ($wanted | map(.user)) | .[] | "DROP ROLE IF EXISTS '\(.)';")
