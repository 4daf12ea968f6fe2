// The fields of the forms that add and change hosts.
import { answer, api, type Schema } from "../../api/client";
import { zones } from "../../api/store";
import { sentence, term } from "../../format";
import { t } from "../../text";
import { Copyable } from "../../ui/Copy";
import { final } from "../../ui/Final";
import { Checkboxes, Input, Select, Suggestions, type Option } from "../../ui/Form";
import { useAsync } from "../../ui/useAsync";

const text = t.addHost;

/** CredentialFields has the fields "username" and "password", as far as the driver uses them. */
export function CredentialFields({
  driver,
  address,
  username,
}: {
  driver: string;
  address: string;
  username?: string;
}) {
  if (driver === "libvirt") return <PublicCredential tls={address.includes("+tls:")} />;
  const { user, secret, prepare, command } = text.drivers[driver] ?? {};
  const password = (
    <Input label={secret ?? text.password} name="password" type="password" autocomplete="new-password" />
  );
  if (command)
    return (
      <>
        {password}
        <small>{prepare}</small>
        <Copyable block text={command} />
      </>
    );
  return (
    <div class="columns">
      <Input label={user ?? text.username} name="username" defaultValue={username} />
      {password}
    </div>
  );
}

/** PublicCredential shows what a libvirt host must trust, because Pleiad signs in with its own key. */
function PublicCredential({ tls }: { tls: boolean }) {
  const { value: ours } = useAsync(() => answer(api.GET("/v1/host-credentials")), []);
  if (!ours) return null;
  return (
    <>
      <small>{tls ? text.clientCA : text.sshKey}</small>
      <Copyable block text={tls ? ours.ca.trim() : `restrict,port-forwarding ${ours.sshKey.trim()}`} />
    </>
  );
}

interface ChoiceProps {
  choice: Schema["HostChoice"];
  value: string;
  onValue: (value: string) => void;
}

/** ChoiceField offers the host's own values for one setting. */
export function ChoiceField({ choice: { key, help, values, list, required }, value, onValue }: ChoiceProps) {
  const options = values.map((name): Option => [name, name]);
  if (!list) {
    return (
      <Select
        label={term(key)}
        hint={help}
        required={required}
        options={[["", required ? text.choose : t.default], ...options]}
        value={value}
        onValue={onValue}
      />
    );
  }
  return (
    <Checkboxes
      label={term(key)}
      hint={sentence(help)}
      options={options}
      values={value.split(";").filter(Boolean)}
      onValues={(chosen) => onValue(chosen.join(";"))}
    />
  );
}

export function ZoneInput({ required }: { required?: boolean }) {
  return (
    <Suggestions
      label={t.field.zone}
      name="zone"
      hint={final(t.host.zoneHint)}
      required={required}
      values={zones.all.map((zone) => zone.name)}
    />
  );
}

/** zoneNamed returns the id of a zone, which it creates if necessary. */
export async function zoneNamed(name: string): Promise<string> {
  const existing =
    zones.all.find((zone) => zone.name === name) ??
    zones.all.find((zone) => zone.name.toLowerCase() === name.toLowerCase());
  return existing?.id ?? (await answer(api.POST("/v1/availabilityzones", { body: { name } }))).entity.id;
}
