// Texts about the limits of a host. They load with the page of hosts.

import { count } from "./words";

export const limitTexts = {
  sizes: "Sizes",
  size: (name: string, cpus: number, parts: string, machines?: number) =>
    `${name}: ${count(cpus, "CPU")}, ${parts}${machines ? ` (${count(machines, "machine")})` : ""}`,
  devices: "PCI devices",
  quota: "Quota",
  quotaOf: (vms?: number) =>
    `The provider allows this capacity${vms ? `, in at most ${count(vms, "VM")}` : ""}`,
  addresses: "Addresses",
  assigned: "Assigned by the host",
  unsupported: "Not supported",
  capabilities: {
    consoles: "consoles",
    disks: "disks apart from the root disk",
    diskMoves: "moving disks",
    floatingAddresses: "floating addresses",
    imagesOfVms: "images of VMs",
    resize: "resizing VMs",
    severalNetworks: "several network interfaces",
    standaloneVms: "standalone VMs",
    suspend: "suspending VMs",
    vmMoves: "moving VMs",
  },
};
