// The company's DNS zones, hosts, search domains and time servers.
import type { Schema } from "../../api/client";
import { words } from "../../input";
import { t } from "../../text";
import { Input, Textarea, type Values } from "../../ui/Form";
import { changeSettings, pairs, Setting } from "./Setting";

type Table = NonNullable<Schema["Egress"]["dnsZones"]>;

const text = t.settings;

const linesOf = (table: Table = {}) =>
  Object.entries(table).map(([name, addresses]) => [name, addresses].flat().join(" "));

/** tableOf reads lines with a name and its addresses. The server refuses a name without any. */
function tableOf(lines: string): Table {
  const table = new Map<string, string[]>();
  for (const line of lines.split("\n")) {
    const [name, ...addresses] = words(line.replace("=", " "));
    if (name) table.set(name, [...(table.get(name) ?? []), ...addresses]);
  }
  return Object.fromEntries(table);
}

function send(values: Values) {
  const egress = {
    dnsZones: tableOf(values("zones")),
    dnsHosts: tableOf(values("hosts")),
    searchDomains: words(values("search")),
    ntpServers: words(values("time")),
  };
  return changeSettings({ egress });
}

export function DNSAndTime({ egress }: { egress: Schema["Egress"] }) {
  const zones = linesOf(egress.dnsZones);
  const hosts = linesOf(egress.dnsHosts);
  const search = egress.searchDomains?.join(", ");
  const time = egress.ntpServers?.join(", ");
  const fields = (
    <>
      <Textarea label={text.zones} name="zones" hint={text.zonesHint} defaultValue={zones.join("\n")} />
      <Textarea label={text.hosts} name="hosts" hint={text.hostsHint} defaultValue={hosts.join("\n")} />
      <Input label={text.searchDomains} name="search" hint={t.subnet.listHint} defaultValue={search} />
      <Input label={text.timeServers} name="time" hint={t.subnet.listHint} defaultValue={time} />
    </>
  );
  return (
    <Setting title={text.dnsAndTime} help={text.dnsAndTimeHelp} fields={fields} send={send}>
      {pairs([
        [text.zones, zones.join("; ")],
        [text.hosts, hosts.join("; ")],
        [text.searchDomains, search],
        [text.timeServers, time],
      ])}
    </Setting>
  );
}
