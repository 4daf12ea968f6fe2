import { Pause, Play } from "lucide-preact";
import { api, theDeployment } from "../../api/client";
import { deployments, type Deployment } from "../../api/store";
import { canOnSystem } from "../../api/stream";
import { words } from "../../input";
import { OvercommitInput } from "../../parts/fields";
import { Webhooks } from "../../parts/Webhooks";
import { fileAction } from "../../parts/files";
import { t } from "../../text";
import type { Action } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Input, type Values } from "../../ui/Form";
import { Loading, Page } from "../../ui/Page";
import { ClusterTypes } from "./ClusterTypes";
import Outbound from "./Outbound";
import { SelfService } from "./SelfService";
import { changeSettings, Setting } from "./Setting";

const text = t.settings;

export default function Settings() {
  const [deployment] = deployments.all;
  if (!deployment) return <Loading />;
  return (
    <Page
      title={text.title}
      summary={text.summary}
      state={deployment.state}
      actions={[...pauseActions(deployment), fileAction(deployments.kind, { id: deployment.id })]}
    >
      <div class="stack narrow">
        <ClusterTypes />
        <Overcommit deployment={deployment} />
        <SelfService deployment={deployment} />
        <Outbound egress={deployment.egress ?? {}} passwordsFor={deployment.passwordsFor ?? []} />
        <Webhooks scope={{}} editable={canOnSystem("create")} />
        <WebhookNetworks
          networks={deployment.webhookNetworks?.join(", ")}
          proxyHosts={deployment.webhookProxyHosts?.join(", ")}
        />
      </div>
    </Page>
  );
}

function pauseActions({ state }: Deployment): Action[] {
  const pause = (values: Values) =>
    api.POST(
      `/v1/deployments/{id}/${values("background") ? "pause_background_tasks" : "pause_system"}`,
      theDeployment,
    );
  return [
    {
      label: text.pause,
      icon: Pause,
      when: canOnSystem("change") && state === "READY",
      run: () =>
        openDialog(
          <FormDialog title={text.pauseTitle} description={text.pauseHelp} verb={text.pause} send={pause}>
            <Checkbox label={text.backgroundOnly} hint={text.backgroundOnlyHint} name="background" />
          </FormDialog>,
        ),
    },
    {
      label: t.resume,
      icon: Play,
      variant: "primary",
      when: canOnSystem("change") && state.endsWith("PAUSED"),
      run: () => api.POST("/v1/deployments/{id}/resume_system", theDeployment),
    },
  ];
}

function WebhookNetworks({ networks, proxyHosts }: { networks?: string; proxyHosts?: string }) {
  return (
    <Setting
      title={t.webhook.networks}
      help={t.webhook.networksHelp}
      fields={
        <>
          {" "}
          <Input
            label={t.webhook.networksField}
            name="networks"
            hint={t.webhook.networksHint}
            defaultValue={networks}
          />
          <Input
            label={t.webhook.proxyHosts}
            name="proxyHosts"
            hint={t.webhook.proxyHostsHint}
            defaultValue={proxyHosts}
          />
        </>
      }
      send={(values) =>
        changeSettings({
          webhookNetworks: words(values("networks")),
          webhookProxyHosts: words(values("proxyHosts")),
        })
      }
    >
      {(networks || proxyHosts) && <p>{[networks, proxyHosts].filter(Boolean).join(", ")}</p>}
    </Setting>
  );
}

function Overcommit({
  deployment: { cpuOvercommit, effectiveCpuOvercommit = 4 },
}: {
  deployment: Deployment;
}) {
  return (
    <Setting
      title={t.overcommit.title}
      help={t.overcommit.help}
      fields={<OvercommitInput initial={cpuOvercommit} inherited={4} hint={t.overcommit.hint} />}
      send={(values) => changeSettings({ cpuOvercommit: Number(values("overcommit")) })}
    >
      <p>{t.overcommit.value(effectiveCpuOvercommit)}</p>
    </Setting>
  );
}
