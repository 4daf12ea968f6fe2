import { HeartPulse } from "lucide-preact";
import type { Schema } from "../api/client";
import { replicas, type Replica } from "../api/store";
import { canOnSystem } from "../api/stream";
import { dateTime } from "../format";
import { commonFacts, factsFrom, nameColumn, optional, stateColumn, timeColumn } from "../parts/columns";
import { detail, ListPage, section, type Section } from "../parts/section";
import { t } from "../text";
import { Facts, Page } from "../ui/Page";
import type { Column } from "../ui/Table";

export const replicaSection: Section<Schema["Replica"]> = section({
  ...t.replica,
  icon: HeartPulse,
  collection: replicas,
  allowed: () => canOnSystem("view"),
  List: () => <ListPage of={replicaSection} columns={columns} />,
  Detail: detail(replicas, ReplicaPage),
});

const columns: Column<Replica>[] = [
  nameColumn(replicas),
  stateColumn((replica) => replica.state),
  optional(t.replica.shards, (replica) => replica.shards.length),
  optional(t.field.version, (replica) => replica.version),
  timeColumn(t.field.started, (replica) => replica.startedTime),
];

function ReplicaPage({ of: replica }: { of: Replica }) {
  return (
    <Page title={replica.name} parent={replicaSection} state={replica.state}>
      <Facts
        facts={[
          ...factsFrom(columns, replica),
          [t.replica.lastSeen, replica.lastSeenTime && dateTime(replica.lastSeenTime)],
          [t.field.endpoint, replica.endpoints.join(", ")],
          ...commonFacts(replica),
        ]}
      />
    </Page>
  );
}
