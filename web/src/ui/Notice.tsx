import type { ComponentChildren } from "preact";
import type { Problem } from "../api/client";
import { causeOf } from "../format";
import { t } from "../text";
import { Copyable } from "./Copy";
import { NextAction } from "./Manual";
import { ToneIcon, type Tone } from "./Status";

export function Notice({
  tone,
  title,
  children,
}: {
  tone: Tone;
  title: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="notice" data-tone={tone} role={tone === "bad" ? "alert" : undefined}>
      <ToneIcon tone={tone} />
      <div>
        <strong>{title}</strong>
        {children}
      </div>
    </div>
  );
}

/** ProblemNotice shows an error of the API: its cause, the end of the log, and the next action. */
export function ProblemNotice({ problem, tone = "bad" }: { problem?: Problem; tone?: Tone }) {
  if (!problem) return null;
  return (
    <Notice tone={tone} title={causeOf(problem)}>
      {problem.data?.log && (
        <pre class="log" role="group" aria-label={t.task.log} tabIndex={0}>
          {problem.data.log}
        </pre>
      )}
      {problem.action && <NextAction action={problem.action} />}
      {problem.data?.command && <Copyable block text={problem.data.command} />}
    </Notice>
  );
}
