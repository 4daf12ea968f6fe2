// Texts about the backups of VMs, disks and volumes. They load with the parts that show them.

export const contentsTexts = {
  title: "Backups of VMs and disks",
  volumes: "Volumes",
  empty: "No backups yet",
  noVolumes: "This backup does not have the contents of any volume.",
  of: "Of",
  added: "Added",
  consistency: "Consistency",
  consistencies: {
    unused: "Not in use",
    application: "Prepared by its pod",
    crash: "As after a power failure",
    none: "Read while in use",
  },
  notSaved: "Not saved",
  lastFailed: "The last backup has failed",
  restoreHelp: (time: string) =>
    `This restores the state of ${time}. Without a name it replaces the original, after backing that up.`,
  copyName: "Name of a copy",
  claimHint: "NAME, or NAMESPACE/NAME",
  into: "Cluster",
  namespace: "Namespace",
  restoreNamespace: "Restore a namespace",
  namespaceHelp: "This restores its objects and its volumes. Objects that are newer than the backup stay.",
  restoreAll: "Restore the cluster with its volumes",
};
