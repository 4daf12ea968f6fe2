import { Download } from "lucide-preact";
import { answer, api, on } from "../../api/client";
import { can } from "../../api/collection";
import { has, kindOf } from "../../api/kinds";
import type { Cluster } from "../../api/store";
import { dateTime, shellWord } from "../../format";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { Copyable } from "../../ui/Copy";
import { Card } from "../../ui/Page";
import { save } from "../../ui/save";
import { toast } from "../../ui/toast";
import { scopeFlags } from "./command";

/** Connect explains how to reach a cluster from the user's computer. */
export function Connect({ cluster }: { cluster: Cluster }) {
  const text = t.cluster.connect;
  const target = `${shellWord(cluster.name)} ${scopeFlags(cluster.projectId)}`;
  const kind = kindOf(cluster);
  if (!kind) return null;
  if (!hasKubeconfig(cluster)) {
    return (
      <Card title={text.title}>
        <p class="muted">{text.withEnv}</p>
        <Copyable block text={`eval "$(pleiad cluster env \\\n  ${target})"`} />
        {kind.example && (
          <>
            <p class="muted">{text.example}</p>
            <Copyable block text={kind.example} />
          </>
        )}
        <CommandLineLinks cluster={cluster} />
      </Card>
    );
  }
  return (
    <Card title={text.title}>
      <p class="muted">{text.steps}</p>
      <Copyable block text={`kubectl get nodes --kubeconfig \\\n  ~/Downloads/${fileName(cluster)}`} />
      <small>{text.lifetime}</small>
      <p class="muted">{text.merge}</p>
      <Copyable block text={`pleiad cluster kubeconfig --merge \\\n  ${target}`} />
      <CommandLineLinks cluster={cluster} />
    </Card>
  );
}

function CommandLineLinks({ cluster }: { cluster: Cluster }) {
  const text = t.cluster.connect;
  return (
    <p class="muted">
      <a href="/account?tab=commandLine">{text.getCLI}</a>. {text.ci}{" "}
      <a href={`/account?tab=serviceAccounts&project=${cluster.projectId}`}>{text.serviceAccount}</a>.
    </p>
  );
}

export function kubeconfigAction(cluster: Cluster): Action {
  return {
    label: t.cluster.connect.download,
    icon: Download,
    variant: cluster.state === "READY" ? "primary" : undefined,
    when: hasKubeconfig(cluster) && can("connect", cluster),
    async run() {
      const file = await answer(api.POST("/v1/clusters/{id}/kubeconfig", on(cluster)));
      save(fileName(cluster), file.content, "application/yaml");
      toast(t.cluster.connect.downloaded(dateTime(file.expiresTime)));
    },
  };
}

const hasKubeconfig = (cluster: Cluster) =>
  has("kubeconfig", kindOf(cluster)) && Boolean(cluster.hardened && cluster.endpoint);

const fileName = (cluster: Cluster) => `${cluster.name}.yaml`;
