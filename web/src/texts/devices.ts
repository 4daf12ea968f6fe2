// Texts about PCI devices. They load with the form for flavors.

export const deviceTexts = {
  device: "PCI device",
  none: "None",
  count: "Devices for each VM",
  name: (id: string, name?: string) => (name ? `${name} (${id})` : id),
};
