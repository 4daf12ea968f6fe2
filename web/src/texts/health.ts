export const healthTexts = {
  condition: { checked: "Checked", changed: "Changed" },
  webhook: {
    title: "Webhooks",
    summary: "A webhook gets a request whenever a condition of a cluster changes.",
    add: "Create webhook",
    url: "URL",
    urlHint: "Pleiad keeps it secret, and shows only its host",
    secret: "Secret",
    secretHint: "Optional. At least 16 characters that sign each request",
    test: (name: string) => `Test ${name}`,
    tested: (host: string) => `${host} accepted the test event`,
    delivered: "Last delivery:",
    deleteHelp: "Events that wait for delivery are discarded.",
    facts: (host: string, signed: boolean, pending: number, dropped: number) =>
      [
        host,
        signed ? "signed" : "not signed",
        pending > 0 && `${String(pending)} pending`,
        dropped > 0 && `${String(dropped)} dropped`,
      ]
        .filter(Boolean)
        .join(" · "),
    networks: "Webhook networks",
    networksHelp:
      "Webhooks reach only public addresses and these. A range never includes hypervisors, servers, etcd, loopback or link-local addresses.",
    proxyHosts: "Names that the proxy resolves",
    proxyHostsHint: "Such as hooks.example.com, *.example.org. Pleiad cannot check where they lead.",
    networksField: "Addresses and ranges",
    networksHint: "Such as 10.1.0.0/16, 192.168.4.7",
  },
};
