// Texts about the trial node of a host. They load with the host's check.

export const trialTexts = {
  help: "A trial node does the real work once: it boots, writes to a new disk and answers at a floating address. Pleiad then deletes it.",
  cost: (cost: string) => `On this host, a trial will ${cost}.`,
  start: "Run a trial node",
  accept: "Accept that, and run a trial node",
};
