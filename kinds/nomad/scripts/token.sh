#!/bin/sh
# token_type prints "management" or "client" for Pleiad's token, or "deleted". It fails if Nomad does not say.
token_type() {
  answer=$(query nomad acl/token/self .Type 2>&1) || case $answer in
    *"Permission denied"* | *"not found"*) answer=deleted ;;
    *) echo "$answer" >&2 && return 1 ;;
  esac
  echo "$answer"
}
