import { useLayoutEffect, useRef } from "preact/hooks";
import type { Problem } from "../api/client";
import { t } from "../text";
import { ProblemNotice } from "../ui/Notice";
import { Loading } from "../ui/Page";

/** LogText shows the result of loading a log, scrolled to its end. */
export function LogText({ name, value, problem }: { name: string; value?: string; problem?: Problem }) {
  const box = useRef<HTMLPreElement>(null);
  useLayoutEffect(() => box.current?.scrollTo(0, box.current.scrollHeight), [value]);
  if (value === undefined) return problem ? <ProblemNotice problem={problem} /> : <Loading />;
  return (
    <>
      <pre ref={box} class="log tall" role="group" aria-label={t.log.of(name)} tabIndex={0}>
        {value || t.log.empty}
      </pre>
      <small>{t.log.masked}</small>
    </>
  );
}
