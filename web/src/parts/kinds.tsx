// The names of cluster types and their roles, and the values of their settings.
import { enabledKind, has, type Kind, type Role, type Setting } from "../api/kinds";
import { spellOut, term } from "../format";
import { t } from "../text";
import { Notice } from "../ui/Notice";
import { Facts } from "../ui/Page";

export const typeTitle = (type: string) => enabledKind(type)?.title ?? spellOut(type);

export const roleTitle = ({ name }: Role) => t.role.nodes(term(name));

/** Untested warns about a role that the authors of its type could not test. */
export function Untested({ role }: { role: Role }) {
  if (!role.untested) return null;
  return (
    <Notice tone="warn" title={t.role.untested(roleTitle(role))}>
      <p>{role.untested}</p>
    </Notice>
  );
}

function settingText({ type }: Setting, value = ""): string {
  if (type === "boolean") return value === "true" ? t.yes : t.no;
  return (type === "list" ? value.replaceAll(",", ", ") : value) || t.settings.notSet;
}

export function SettingFacts({ kind, values }: { kind?: Kind; values?: Record<string, string> }) {
  const shown = kind?.settings?.filter(({ name }) => !has("advancedSettings", kind) || values?.[name]);
  if (!shown?.length) return null;

  const settings = shown.map((setting): [string, string] => [
    spellOut(setting.name),
    settingText(setting, values?.[setting.name] || setting.default),
  ]);
  const parameters = Object.entries(values ?? {}).filter(([name]) =>
    kind?.parameters?.some((p) => p.name === name),
  );
  return <Facts title={t.settings.title} facts={[...settings, ...parameters]} />;
}
