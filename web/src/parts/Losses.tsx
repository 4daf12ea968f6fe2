import createClient from "openapi-fetch";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { answer, api, problemOf, type Problem, type Schema } from "../api/client";
import type { paths } from "../api/schema";
import { t } from "../text";
import { Checkbox, valuesOf, type Values } from "../ui/Form";
import { Notice, ProblemNotice } from "../ui/Notice";
import type { Change } from "./ChangeDialog";

type Preview = Omit<Schema["ChangePreview"], "refusal"> & { refusal?: Problem };
type ChangeRequest = Schema["ChangeRequest"];

/** The pause after a key, in milliseconds. */
const typingPause = 250;

/** requestOf returns what a change would send. */
async function requestOf(change: Change, values: Values) {
  let described: ChangeRequest | undefined;
  const recorder = createClient<paths>({
    async fetch(request) {
      const { pathname, search } = new URL(request.url);
      const text = await request.text();
      const body = text ? (JSON.parse(text) as ChangeRequest["body"]) : undefined;
      described = { method: request.method as ChangeRequest["method"], path: pathname + search, body };
      return new Response(null, { status: 204 });
    },
  });

  await change(recorder, values);
  return described;
}

async function previewOf(request: ChangeRequest): Promise<Preview> {
  try {
    return await answer(api.POST("/v1/previews", { body: request }));
  } catch (error) {
    return { losses: [], refusal: problemOf(error) };
  }
}

interface Props {
  of: Change[];
  /** Whether the user must agree to a loss of data here, because the form asks for no name. */
  asks?: boolean;
}

/**
 * Losses shows what the form around it would destroy with its present values. If the form is submitted
 * before that is known, it waits, and goes on by itself only if no data is lost.
 */
export default function Losses(props: Props) {
  const element = useRef<HTMLDivElement>(null);
  const [previews, setPreviews] = useState<Preview[]>([]);
  const [edits, setEdits] = useState(0);
  const state = useRef({ props, previews, shown: "", settled: false, submitted: false }).current;
  state.props = props;
  state.previews = previews;

  useLayoutEffect(() => {
    const form = element.current?.closest("form");
    const onInput = () => {
      state.settled = state.submitted = false;
      setEdits((n) => n + 1);
    };
    const onSubmit = (event: Event) => {
      if (state.settled || !state.props.asks) return;
      event.preventDefault();
      event.stopImmediatePropagation();
      state.submitted = true;
    };

    form?.addEventListener("input", onInput);
    form?.addEventListener("submit", onSubmit, true);
    return () => {
      form?.removeEventListener("input", onInput);
      form?.removeEventListener("submit", onSubmit, true);
    };
  }, [state]);

  useEffect(() => {
    let current = true;
    async function load(form: HTMLFormElement) {
      const requests = await Promise.all(state.props.of.map((change) => requestOf(change, valuesOf(form))));
      const wanted = JSON.stringify(requests);
      let found = state.previews;
      if (wanted !== state.shown) {
        found = [];
        for (const request of requests) if (request && current) found.push(await previewOf(request));
      }
      if (!current) return;

      const isNews = found !== state.previews && found.some(losesData);
      state.shown = wanted;
      state.settled = true;
      setPreviews(found);
      if (state.submitted && !isNews) form.requestSubmit();
      state.submitted = false;
    }

    const form = element.current?.closest("form");
    const timer = setTimeout(() => void (form && load(form)), edits === 0 ? 0 : typingPause);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [edits, state]);

  return (
    <div class="stack" ref={element} role="status" hidden={!previews.some(saysSomething)}>
      {previews.map((preview, i) => (
        <Described key={i} preview={preview} />
      ))}
      {props.asks && previews.some(losesData) && (
        <Checkbox key={state.shown} label={t.losses.agree} required />
      )}
    </div>
  );
}

const losesData = ({ losses }: Preview) => losses.some((loss) => loss.data);

const saysSomething = ({ losses, notes, refusal }: Preview) => losses.length > 0 || Boolean(notes ?? refusal);

function Described({ preview: { project, losses, notes, refusal } }: { preview: Preview }) {
  const remarks = notes && <p class="muted">{notes.join(" ")}</p>;
  if (losses.length === 0) return remarks ?? <ProblemNotice problem={refusal} tone="warn" />;

  return (
    <Notice tone="warn" title={t.losses.title(project)}>
      <ul class="bullets">
        {losses.map(({ text }) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
      {remarks}
    </Notice>
  );
}
