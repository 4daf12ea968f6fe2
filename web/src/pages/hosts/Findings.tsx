import type { Schema } from "../../api/client";
import { sentence } from "../../format";
import { t } from "../../text";
import { Copyable } from "../../ui/Copy";
import { Item } from "../../ui/Item";

type Report = Schema["HostReport"];

export const hasErrors = (report: Report) => report.findings.some((finding) => finding.severity === "ERROR");

/** Findings shows the result of a host check: the problems, and on request what passed. */
export function Findings({ report, brief }: { report: Report; brief?: boolean }) {
  const withSeverity = (wanted: string) => report.findings.filter(({ severity }) => severity === wanted);
  const [problems, passed] = [[...withSeverity("ERROR"), ...withSeverity("WARNING")], withSeverity("OK")];
  return (
    <div class="stack" role="group" aria-label={t.addHost.findings}>
      {problems.length > 0 && <List findings={problems} />}
      {report.role && (
        <>
          <p class="muted">{t.addHost.role}</p>
          <Copyable block text={report.role.command} />
        </>
      )}
      {passed.length > 0 && (
        <details open={!brief && problems.length === 0}>
          <summary>{t.addHost.passed(passed.length)}</summary>
          <List findings={passed} />
        </details>
      )}
    </div>
  );
}

function List({ findings }: { findings: Report["findings"] }) {
  return (
    <ul class="items">
      {findings.map(({ check, severity, message, action }) => (
        <Item key={check + message} state={severity} title={sentence(check)} text={sentence(message)}>
          {action && <span>{sentence(action)}</span>}
        </Item>
      ))}
    </ul>
  );
}
