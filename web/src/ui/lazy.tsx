import type { FunctionComponent } from "preact";
import { t } from "../text";
import { ProblemNotice } from "./Notice";
import { Loading } from "./Page";
import { useAsync } from "./useAsync";

/** lazy returns a component whose code is downloaded when it is first shown. */
export function lazy<P extends object>(load: () => Promise<{ default: FunctionComponent<P> }>) {
  return (props: P) => {
    const { value: module, problem } = useAsync(load, []);
    if (problem) return <ProblemNotice problem={t.notLoaded} />;
    return module ? <module.default {...props} /> : <Loading />;
  };
}
