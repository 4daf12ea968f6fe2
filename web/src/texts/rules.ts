// Texts about the rules and the usage of projects. They load with the parts that show them.

export const ruleTexts = {
  backups: "Scheduled backups",
  threeVoters: "Three voters",
  deletionProtection: "Deletion protection",
  allowedSources: "Allowed sources",
  types: "Types",
  flavors: "Flavors",
  required: "Required",
  optional: "Optional",
  any: "Any",
  change: "Change rules",
  help: "New clusters and changes that would break a rule are refused. Existing clusters stay as they are.",
  listHint: "Separated by commas. Leave it empty to allow any.",
  breaches: "Clusters that break a rule",
  noBreaches: "There are none.",
};

export const hoursTexts = {
  summary: "For how long quota was held, by month in UTC. 4 GB for half an hour are 2 GB-hours.",
  none: "No quota has been used yet.",
  key: "Resource",
  download: "Download CSV",
  hours: (amount: string, unit: string) => `${amount} ${unit === "GB" ? "GB-hours" : "hours"}`,
};
