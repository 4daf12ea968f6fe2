# hack/lint-code runs these linters, and hack/lint-filter exempts old files from most of them.
version: "2"

run:
  timeout: 30m

linters:
  default: standard
  enable:
    - bodyclose
    - errorlint
    - misspell
    - noctx
    - nolintlint
    - unconvert
  settings:
    nolintlint:
      require-explanation: true
      require-specific: true
  exclusions:
    rules:
      # A failed write to a terminal cannot be reported, and closing what was only read cannot lose data.
      - linters: [errcheck]
        text: 'Error return value of `(fmt\.Fprint(f|ln)?|.*\.Close)` is not checked'

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  # A finding from which a file is exempt must not hide another one on its line.
  uniq-by-line: false
