import { LifeBuoy } from "lucide-preact";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import type { Cluster } from "../../api/store";
import { sentence } from "../../format";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Notice } from "../../ui/Notice";

const needsRecovery = (cluster: Cluster) =>
  Boolean(cluster.conditions?.some((condition) => condition.action?.includes("pleiad cluster recover")));

export function recoverAction(cluster: Cluster): Action {
  return {
    label: t.cluster.recovery.action,
    icon: LifeBuoy,
    variant: "primary",
    when: can("grant", cluster) && needsRecovery(cluster),
    async run() {
      const plan = await answer(api.GET("/v1/clusters/{id}/recovery", on(cluster)));
      openDialog(<Recover cluster={cluster} plan={plan} />);
    },
  };
}

function Recover({ cluster, plan }: { cluster: Cluster; plan: Schema["RecoveryPlan"] }) {
  const words = t.cluster.recovery;
  return (
    <FormDialog
      title={words.title(cluster.name)}
      description={words.help}
      verb={words.action}
      destroys={cluster.name}
      send={() => api.POST("/v1/clusters/{id}/recovery", { ...on(cluster), body: plan.operation })}
    >
      <p>
        {words.source(plan.source)} {words.replaced(plan.replaced ?? [])}
      </p>
      <Notice tone="warn" title={words.lost}>
        {plan.losses?.map((loss) => (
          <p key={loss}>{sentence(loss)}.</p>
        ))}
      </Notice>
      {plan.warnings?.map((warning) => (
        <Notice key={warning} tone="warn" title={warning} />
      ))}
    </FormDialog>
  );
}
