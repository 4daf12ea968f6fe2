# Combines Ginkgo's JSON reports of several runs.

def tests:
  .[].SpecReports[]? | select(.LeafNodeType == "It" and (.State | IN("passed", "failed", "panicked")))
  | {
      name: (.ContainerHierarchyTexts + [.LeafNodeText] | map(select(. != "")) | join(" ")),
      state: (if .State == "passed" then "passed" else "failed" end),
      missing: ([.CapturedGinkgoWriterOutput // "" | scan("Failed to pull image \"([^\"]+)\"")[0]] | unique)
    };

# results has the last result of each test in the dry run $all.
def results($all; reports):
  [($all | tests | .state = "not run"), (reports | tests)] | group_by(.name)
  | map(last + {retried: (.[:-1] | any(.state == "failed"))});

def skip_flags: .[] | select(.state == "passed") | "--skip=\\Q\(.name)\\E$";

def count($state): "\(map(select(.state == $state)) | length) \($state)";

def summary:
  (.[] | select(.state == "passed" and .retried) | "passed after an earlier failure: \(.name)"),
  (.[] | select(.state == "failed") | "failed: \(.name)", "  missing image: \(.missing[])"),
  "\(length) conformance tests: \(count("passed")), \(count("failed")), \(count("not run"))";
