// The page behind the setup link that a new server prints.
import { signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import { api, type Problem } from "../api/client";
import { setupPath } from "../parts/missing";
import { PasswordFields } from "../parts/PasswordFields";
import { t } from "../text";
import { Button } from "../ui/Button";
import { Copyable } from "../ui/Copy";
import { Input, useSubmit } from "../ui/Form";
import { Notice, ProblemNotice } from "../ui/Notice";
import { Loading } from "../ui/Page";
import { useAsync } from "../ui/useAsync";

const text = t.firstAdministrator;

export const setupToken = signal("");

/** The tab keeps the token under this key until it is used, so that a reload does not lose it. */
const tokenKey = "setupToken";

/** takeSetupToken moves the token out of the address, and so out of the history and of screenshots. */
export function takeSetupToken() {
  if (location.pathname !== setupPath) return;
  // The link to skip the navigation is the page's only other fragment.
  if (!["", "#main"].includes(location.hash)) {
    sessionStorage.setItem(tokenKey, location.hash.slice(1));
    history.replaceState(null, "", setupPath);
  }
  setupToken.value = sessionStorage.getItem(tokenKey) ?? "";
}

const isAboutLink = (problem?: Problem) => problem?.code?.startsWith("Setup");

export function FirstAdministrator({ token }: { token: string }) {
  const check = useAsync(() => api.POST("/v1/setup/check", { body: { token } }), [token]);
  const { busy, problem, onSubmit } = useSubmit(async (values) => {
    const [name, password] = [values("username"), values("password")];
    await api.POST("/v1/setup", { body: { token, name, password } });
    sessionStorage.removeItem(tokenKey);
    await api.POST("/v1/session", { body: { username: name, password } });
    location.replace(setupPath);
  });
  useLayoutEffect(() => {
    document.title = `${text.title} · ${t.product}`;
  }, []);

  const refusal = [check.problem, problem].find(isAboutLink);
  useLayoutEffect(() => refusal && sessionStorage.removeItem(tokenKey), [refusal]);

  if (!check.value && !check.problem) return <Loading />;
  return (
    <main class="sign-in">
      {refusal ? (
        <div class="card">
          <span class="brand">{t.product}</span>
          <h1>{text.unusable}</h1>
          <ProblemNotice problem={refusal} />
          <Button onClick={() => location.replace("/")}>{t.signIn.title}</Button>
        </div>
      ) : (
        <form class="card" onSubmit={(event) => void onSubmit(event)}>
          <span class="brand">{t.product}</span>
          <div>
            <h1>{text.title}</h1>
            <p class="muted">{text.summary}</p>
          </div>
          <Input
            label={t.signIn.username}
            name="username"
            hint={text.nameRule}
            autocomplete="username"
            required
            autofocus
          />
          <PasswordFields />
          <ProblemNotice problem={problem} />
          <Button type="submit" variant="primary" aria-busy={busy}>
            {text.submit}
          </Button>
        </form>
      )}
    </main>
  );
}

/** SetupRequired tells the visitor of a new server how to get in. */
export function SetupRequired() {
  return (
    <Notice tone="warn" title={text.required}>
      <p>{text.openLink}</p>
      <Copyable block text={text.command} />
    </Notice>
  );
}
