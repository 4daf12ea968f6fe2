// Texts about undoing deletions. They load with the parts that show them.

import { count } from "./words";

export const deletedTexts = {
  summary: "Clusters, VMs and disks that you can get back. They take no quota.",
  empty: "Nothing to restore",
  off: "Undo is off, so most deletions are final. An operator can turn it on in the settings.",
  when: "Deleted",
  by: "By",
  until: "Kept until",
  whileDisks: "Its data disks are deleted",
  restore: "Restore",
  restoreHelp: "It takes quota again, and gets a new ID.",
  from: (source: string) => `It gets its data from ${source}.`,
  purge: "Purge",
  purgeHelp: "This deletes it for good.",
  setting: {
    title: "Undo",
    help: "Deleted disks stay on their hosts until the time is over, or their space is needed. Clouds bill for them.",
    days: "Days",
    daysHint: "0 turns undo off",
    limit: "Limit for each tenant in GiB",
    limitHint: "0 for no limit",
    off: "Undo is off.",
    on: (days: number, limit: number) =>
      `Deletions can be undone for ${count(days, "day")}${limit ? `, up to ${limit} GiB for each tenant` : ""}.`,
  },
};
