// Texts about an operator's own machines. They load with the parts that show them.

import { count } from "./words";

export const machineTexts = {
  waiting: "Machines that wait for approval",
  noneWaiting: "A machine appears here as soon as it has joined.",
  howToJoin:
    "Install the package pleiad-machine on a Debian or Ubuntu machine, and run a join command there.",
  machines: "Number of machines",
  createCommand: "Create join command",
  commandHint: "It contains a secret token, which expires in an hour and is shown only once.",
  hardware: "Hardware",
  size: (cpus: number, memory: string, storage: string, gpus: number) =>
    `${count(cpus, "CPU")}, ${memory} memory, ${storage} storage${gpus > 0 ? `, ${count(gpus, "GPU")}` : ""}`,
  system: "System",
  disks: "Disks",
  gpus: "GPUs",
  fingerprint: "Fingerprint",
  approve: "Approve",
  approveHelp:
    "The machine becomes a host. Its node's tenant is root on it, and Pleiad reboots it when the node is deleted.",
  compare: "Compare this with the fingerprint that the machine printed when it joined:",
  labelsHint: "Pools can select them. For example: gpu=a100, rack=7",
  refuse: "Refuse",
  refuseHelp: "The machine's key stops working. Nothing on the machine changes.",
  machine: "Machine",
  usedBy: "Used by",
  release: "Release",
  releaseHelp:
    "Its last tenant was root on it, and may have changed it. Other tenants will run their nodes on it as it is.",
};
