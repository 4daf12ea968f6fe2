// The dialog with the check of a registered host, and its trial node.
import { answer, api, on } from "../../api/client";
import type { Host } from "../../api/store";
import { Progress, useTasks } from "../../parts/Progress";
import { isOpen } from "../../parts/states";
import { t } from "../../text";
import { trialTexts as text } from "../../texts/trial";
import { InfoDialog } from "../../ui/Dialog";
import { InlineForm } from "../../ui/InlineForm";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Loading } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";
import { Findings, hasErrors } from "./Findings";

export function CheckHost({ host }: { host: Host }) {
  const { value: report, problem } = useAsync(
    () => answer(api.POST("/v1/hosts/{id}/check", on(host))),
    [host.id],
  );
  return (
    <InfoDialog title={t.host.checkTitle(host.name)}>
      <ProblemNotice problem={problem} />
      {report ? <Findings report={report} /> : !problem && <Loading />}
      {report && !hasErrors(report) && <Trial host={host} cost={report.trialCost} />}
    </InfoDialog>
  );
}

function Trial({ host, cost }: { host: Host; cost?: string }) {
  const latest = useTasks(host.id).find((task) => task.operation === "TRY_HOST");
  const body = { acceptCost: Boolean(cost) };
  const send = () => api.POST("/v1/hosts/{id}/trial", { ...on(host), body });
  return (
    <>
      {latest && <Progress task={latest} />}
      {!(latest && isOpen(latest)) && (
        <InlineForm verb={cost ? text.accept : text.start} send={send}>
          <p class="muted">{text.help}</p>
          {cost && <Notice tone="warn" title={text.cost(cost)} />}
        </InlineForm>
      )}
    </>
  );
}
