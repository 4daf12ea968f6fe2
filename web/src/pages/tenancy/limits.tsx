// The fields for the limits of a tenant or a project.
import { Gauge } from "lucide-preact";
import { api, on } from "../../api/client";
import { can, type Live } from "../../api/collection";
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

function withUsual(limits: Limit[]): Limit[] {
  return inUsualOrder([...limits, ...usual.filter(({ key }) => !limits.some((limit) => limit.key === key))]);
}

export function LimitFields({ limits = [] }: { limits?: QuotaLine[] }) {
  return (
    <div class="columns">
      {withUsual(limits).map(({ key, unit, value }) => (
        <NumberInput
          key={key}
          name={key}
          label={resourceName(key) + t.quota.units[unit]}
          initial={value}
          placeholder={t.quota.unlimited}
          step="any"
          required={false}
        />
      ))}
    </div>
  );
}

/** limitsFrom reads the values of LimitFields. */
export function limitsFrom(values: Values, limits: QuotaLine[] = []): QuotaLine[] {
  return withUsual(limits)
    .filter(({ key }) => values(key))
    .map((limit) => ({ ...limit, value: Number(values(limit.key)) }));
}

export function quotaAction(
  object: Live,
  limits: QuotaLine[],
  noun: "projects" | "resource-tickets",
): Action {
  const send = (values: Values) =>
    api.PATCH(`/v1/${noun}/{id}`, { ...on(object), body: { limits: limitsFrom(values, limits) } });
  return {
    label: t.quota.change,
    icon: Gauge,
    when: can("change", object),
    run: () =>
      openDialog(
        <FormDialog title={t.quota.change} verb={t.save} send={send}>
          <LimitFields limits={limits} />
        </FormDialog>,
      ),
  };
}
