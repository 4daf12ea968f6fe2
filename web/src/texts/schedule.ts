// The texts of the dialog for a schedule of backups, which loads later.

export const scheduleTexts = {
  enabled: "Take scheduled backups",
  interval: "Minutes between backups",
  keep: "Backups to keep",
  retention: "Minutes of changes to keep",
  retentionHint: "How far back you can go in time. If this is empty, a schedule can only lengthen it.",
  testsEnabled: "Test restores on a schedule",
  testInterval: "Minutes between restore tests",
};
