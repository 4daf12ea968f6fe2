// The fields for the limits of a tenant or a project.
import { Gauge } from "lucide-preact";
import { api, on } from "../../api/client";
import { can, type Live } from "../../api/collection";
import { flavors } from "../../api/store";
import { resourceName } from "../../format";
import { NumberInput } from "../../parts/fields";
import { inUsualOrder, type QuotaLine } from "../../parts/Quota";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import type { Values } from "../../ui/Form";

type Limit = Omit<QuotaLine, "value"> & { value?: number };

const usual: Limit[] = [
  { key: "vm.cpu", unit: "COUNT" },
  { key: "vm.memory", unit: "GB" },
  { key: "vm", unit: "COUNT" },
  { key: "ephemeral-disk.capacity", unit: "GB" },
  { key: "persistent-disk.capacity", unit: "GB" },
  { key: "floating-ip", unit: "COUNT" },
];

/** withUsual adds the required and the usual keys that have no limit yet. */
function withUsual(limits: Limit[], required: Limit[]): Limit[] {
  const all = [...limits, ...required.map(({ key, unit }) => ({ key, unit })), ...usual];
  if (flavors.all.some((flavor) => flavor.devices)) all.push({ key: "vm.device", unit: "COUNT" });
  return inUsualOrder(all.filter(({ key }, i) => all.findIndex((limit) => limit.key === key) === i));
}

/** LimitFields has a field for each limit. Only the keys in required cannot be left empty. */
export function LimitFields({ limits = [], required = [] }: { limits?: QuotaLine[]; required?: Limit[] }) {
  return (
    <div class="columns">
      {withUsual(limits, required).map(({ key, unit, value }) => {
        const needed = required.some((limit) => limit.key === key);
        // A project's share in percent can give it a fraction, which must stay valid.
        const whole = unit === "COUNT" && Number.isInteger(value ?? 0);
        return (
          <NumberInput
            key={key}
            name={key}
            label={resourceName(key) + t.quota.units[unit]}
            initial={value}
            unit={unit === "COUNT" ? undefined : unit}
            hint={needed && t.quota.required}
            placeholder={needed ? undefined : t.quota.unlimited}
            step={whole ? 1 : "any"}
            required={needed}
          />
        );
      })}
    </div>
  );
}

/** limitsFrom reads the values of LimitFields. */
export function limitsFrom(values: Values, limits: QuotaLine[] = [], required: Limit[] = []): QuotaLine[] {
  return withUsual(limits, required)
    .filter(({ key }) => values(key))
    .map((limit) => ({ ...limit, value: Number(values(limit.key)) }));
}

/** createTenant sends the values of a NameInput and of LimitFields. */
export function createTenant(values: Values) {
  const quotaItems = Object.fromEntries(
    limitsFrom(values).map(({ key, unit, value }) => [key, { unit, limit: value }]),
  );
  return api.POST("/v1/tenants", { body: { name: values("name"), quota: { quotaItems } } });
}

export function quotaAction(
  object: Live,
  limits: QuotaLine[],
  noun: "projects" | "resource-tickets",
  required: Limit[] = [],
): Action {
  const send = (values: Values) =>
    api.PATCH(`/v1/${noun}/{id}`, { ...on(object), body: { limits: limitsFrom(values, limits, required) } });
  return {
    label: t.quota.change,
    icon: Gauge,
    when: can("change", object),
    run: () =>
      openDialog(
        <FormDialog title={t.quota.change} verb={t.save} send={send}>
          <LimitFields limits={limits} required={required} />
        </FormDialog>,
      ),
  };
}
