// Texts about the keys and the logins of a cluster. They load with the parts that show them.

export const loginTexts = {
  summary: "A login lets an application connect with a password, until you revoke it.",
  add: "Add login",
  url: "URL",
  readUrl: "URL for reads",
  user: "User",
  password: "Password",
  created: (name: string) => `Login ${name}`,
  once: "Save the password now. You cannot see it again.",
  downloadCA: "Download the CA",
  files:
    "The application also needs these files and variables. Put the files into one directory, and replace ${PLEIAD_CLIENT_DIR} with its path.",
  revoke: "Revoke",
  revokeTitle: (name: string) => `Revoke ${name}`,
  revokeHelp: "The application loses its connections, and cannot open new ones. Its data stays.",
};

export const keyTexts = {
  summary: "A rotation brings new keys to the nodes. The old ones stay valid until you drop them.",
  none: "The image of this cluster has no keys that can be rotated.",
  generation: (number: number) => `Generation ${String(number)}`,
  downloadCA: "Download the CAs",
  which: "Key",
  all: "All",
  reached: {
    trusted: "The new key is trusted, and the old one is in use",
    used: "The new key is in use, and the old one is still valid",
    dropped: "In use",
  },
  underWay: {
    trusted: "Not all nodes trust the new key yet",
    used: "Not all nodes use the new key yet",
    dropped: "Not all nodes have dropped the old key yet",
  },
  rotate: {
    label: "Rotate",
    help: "The nodes restart their programs one after the other. Clients keep working.",
  },
  drop: {
    label: "Drop old keys",
    help: "Clients that do not have the new CA, or that use an old credential, can no longer connect.",
  },
};
