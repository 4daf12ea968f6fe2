import { on, type Schema } from "../../api/client";
import { kindOf } from "../../api/kinds";
import { nodesOf, type Cluster } from "../../api/store";
import { spellOut } from "../../format";
import { ChangeDialog, type Change } from "../../parts/ChangeDialog";
import { optionsOf } from "../../parts/fields";
import { t } from "../../text";
import { Actions, type Action } from "../../ui/Actions";
import { openDialog } from "../../ui/Dialog";
import { Select } from "../../ui/Form";
import { canChangeNow } from "./actions";

type KindAction = Schema["ClusterAction"];

const titleOf = ({ name }: KindAction) => spellOut(name);

function candidates(cluster: Cluster, { roles, duty }: KindAction) {
  return nodesOf(cluster.id).filter(
    (vm) => (!roles || roles.includes(vm.role ?? "")) && (!duty || vm.duty === duty),
  );
}

/** KindActions has a button for each action of the cluster's type that a node can run. */
export function KindActions({ cluster }: { cluster: Cluster }) {
  const actions = kindOf(cluster)?.actions?.map((action): Action => ({
    label: titleOf(action),
    when: canChangeNow(cluster) && !cluster.runningAction && candidates(cluster, action).length > 0,
    run: () => {
      openDialog(<RunAction cluster={cluster} action={action} />);
    },
  }));
  return actions ? <Actions actions={actions} /> : null;
}

function RunAction({ cluster, action }: { cluster: Cluster; action: KindAction }) {
  const text = t.kindAction;
  const change: Change = (api, values) =>
    api.POST("/v1/clusters/{id}/actions", {
      ...on(cluster),
      body: { name: action.name, node: values("node") },
    });
  return (
    <ChangeDialog
      title={titleOf(action)}
      description={action.description}
      verb={titleOf(action)}
      change={change}
    >
      <Select
        label={text.node}
        name="node"
        required={action.needsNode}
        options={[
          ["", action.needsNode ? text.chooseNode : text.anyNode],
          ...optionsOf(candidates(cluster, action)),
        ]}
      />
    </ChangeDialog>
  );
}
