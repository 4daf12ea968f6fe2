import { Cpu, Plus } from "lucide-preact";
import { on, type Schema } from "../api/client";
import { flavors, vms, type Flavor } from "../api/store";
import { canOnSystem } from "../api/stream";
import { amount, resourceName, sentence, term } from "../format";
import { commonFacts, factsFrom, nameColumn, optional, stateColumn } from "../parts/columns";
import { flavorOptions, sizeOf } from "../parts/fields";
import { fullCost, inUsualOrder } from "../parts/Quota";
import { deleteAction, detail, ListPage, section, stillHas, type Section } from "../parts/section";
import { VMTable } from "../parts/tables";
import { t } from "../text";
import { Actions } from "../ui/Actions";
import { openDialog } from "../ui/Dialog";
import { Notice } from "../ui/Notice";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";
import { FlavorForm } from "./later";

export const flavorSection: Section<Schema["Flavor"]> = section({
  ...t.flavor,
  icon: Cpu,
  collection: flavors,
  create: () => ({
    label: t.flavor.add,
    icon: Plus,
    when: canOnSystem("create"),
    run: () => openDialog(<FlavorForm initialKind="vm" />),
  }),
  List: () => <ListPage of={flavorSection} columns={columns} actionsOf={flavorActions} />,
  Detail: detail(flavors, FlavorPage),
});

const columns: Column<Flavor>[] = [
  nameColumn(flavors),
  stateColumn((flavor) => flavor.state),
  optional(t.field.type, (flavor) => term(flavor.kind)),
  optional<Flavor>(t.field.size, sizeOf),
  optional(t.flavor.purpose, (flavor) => sentence(t.flavor.purposes[flavor.name] ?? "")),
];

const vmsOf = (flavor: Flavor) => vms.all.filter((vm) => flavor.kind === "vm" && vm.flavor === flavor.name);

const flavorActions = (flavor: Flavor) => [
  deleteAction(flavor, t.flavor.deleteHelp, (api) => api.DELETE("/v1/flavors/{id}", on(flavor)), {
    blocker: stillHas(flavor, { vms: vmsOf(flavor) }),
  }),
];

function FlavorPage({ of: flavor }: { of: Flavor }) {
  return (
    <Page title={flavor.name} parent={flavorSection} state={flavor.state} actions={flavorActions(flavor)}>
      <div class="columns">
        <Facts facts={[...factsFrom(columns, flavor), ...commonFacts(flavor)]} />
        <Facts
          title={t.flavor.cost}
          facts={inUsualOrder(fullCost(flavor)).map(({ key, value, unit }) => [
            resourceName(key),
            amount(value, unit),
          ])}
        />
      </div>
      {flavor.kind === "vm" && <h2>{t.vm.title}</h2>}
      {flavor.kind === "vm" && <VMTable rows={vmsOf(flavor)} />}
    </Page>
  );
}

/** MissingFlavor explains an empty list of flavors in a form. */
export function MissingFlavor({ kind }: { kind: Flavor["kind"] }) {
  if (flavorOptions(kind).length > 0) return null;
  const run = () => openDialog(<FlavorForm initialKind={kind} />);
  return (
    <Notice tone="warn" title={t.flavor.missing(term(kind))}>
      {canOnSystem("create") ? (
        <Actions actions={[{ label: t.flavor.add, when: true, run }]} />
      ) : (
        <p>{t.flavor.askOperator}</p>
      )}
    </Notice>
  );
}
