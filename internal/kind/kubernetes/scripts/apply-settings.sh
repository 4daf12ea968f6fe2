#!/bin/sh
# Applies the files in /etc/pleiad-settings. Its arguments say what to restart, in this order:
#   kubelet        the kubelet, whose pods keep running
#   address        keepalived, so that another node has the API's address before this API server stops
#   control-plane  the programs whose flags differ from those in $CONFIGURATION
set -e
cd /etc/pleiad-settings
path() { echo "/proc/sys/$(echo "$1" | tr . /)"; }
write() { echo "$2" 2>/dev/null >"$(path "$1")" || { echo "sysctls: the kernel refuses $1=$2" >&2 && exit 1; }; }

# A sysctl that is no longer set returns to the value that it had before.
mkdir -p original
for file in original/*; do
  key=${file#*/}
  if [ -e "$file" ] && ! cut -d ' ' -f 1 sysctl.conf | grep -qxF "$key"; then
    write "$key" "$(cat "$file")"
    rm "$file"
  fi
done
while read -r key _ value; do
  present=$(tr '\t' ' ' <"$(path "$key")")
  [ "$present" != "$value" ] || continue
  [ -e "original/$key" ] || echo "$present" >"original/$key"
  write "$key" "$value"
done <sysctl.conf

api=/etc/kubernetes/manifests/kube-apiserver.yaml
restart_control_plane() {
  before=$(cksum <$api) running=$(crictl ps --quiet --label "io.kubernetes.pod.name=kube-apiserver-$(uname -n)")
  kubeadm init phase control-plane all --config "$CONFIGURATION"
  # The old API server accepts no more requests, but would wait half a minute for its watches to end.
  [ "$before" = "$(cksum <$api)" ] || [ -z "$running" ] || crictl stop --timeout 3 "$running" || true
}

systemctl daemon-reload
for part; do
  case $part in
    kubelet)
      systemctl stop kubelet.service
      # The kubelet refuses to start with the state of another policy, or of other reserved CPUs.
      state=/var/lib/kubelet/cpu_manager_state
      if [ "$CPU_POLICY" != none ] || ! grep -qs '"policyName":"none"' $state; then
        rm -f $state
      fi
      systemctl start kubelet.service
      ;;
    address)
      systemctl try-restart keepalived.service
      sleep 1
      ;;
    control-plane) [ ! -e $api ] || restart_control_plane ;;
  esac
done
