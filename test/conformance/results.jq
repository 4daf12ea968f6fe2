# Combines Ginkgo's JSON reports of several runs.

# left_out maps each test that cannot run here to the image that it needs.
def left_out:
  {"ImageVolume should succeed with pod and pull policy of Always": "kitten, based on Alpine Linux"};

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
  | map(last + {retried: (.[:-1] | any(.state == "failed"))})
  | map(.name as $name | reduce (left_out | to_entries[] | select(.key | inside($name))) as $reason
      (.; .state = "left out" | .missing = [$reason.value]));

def skip_flags: .[] | select(.state | IN("passed", "left out")) | "--skip=\\Q\(.name)\\E$";

def count($state): "\(map(select(.state == $state)) | length) \($state)";

def summary:
  (.[] | select(.state == "passed" and .retried) | "passed after an earlier failure: \(.name)"),
  (.[] | select(.state | IN("failed", "left out")) | "\(.state): \(.name)", "  missing image: \(.missing[])"),
  "\(length) conformance tests: \(count("passed")), \(count("failed")), \(count("left out")), \(count("not run"))";
