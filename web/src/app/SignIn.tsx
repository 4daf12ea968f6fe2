import { KeyRound } from "lucide-preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { answer, api } from "../api/client";
import { connect } from "../api/stream";
import { param, setParam } from "../router";
import { t } from "../text";
import { Button } from "../ui/Button";
import { Input, useSubmit } from "../ui/Form";
import { ManualLink } from "../ui/Manual";
import { ProblemNotice } from "../ui/Notice";
import { useAsync } from "../ui/useAsync";
import { SetupRequired } from "./FirstAdministrator";

/** SignIn keeps the address, so that a deep link leads to its page afterwards. */
export function SignIn() {
  const { providers = [], setupRequired } = useAsync(() => answer(api.GET("/v1/auth")), []).value ?? {};
  const directories = providers.filter(({ type }) => type === "ldap").map(({ name }) => name);
  const [providerError] = useState(param("signInError"));
  useLayoutEffect(() => {
    document.title = `${t.signIn.title} · ${t.product}`;
    setParam("signInError", "");
  }, []);

  const { busy, problem, onSubmit } = useSubmit(async (values) => {
    await api.POST("/v1/session", { body: { username: values("username"), password: values("password") } });
    connect();
  });

  return (
    <main class="sign-in">
      <form class="card" onSubmit={onSubmit}>
        <span class="brand">{t.product}</span>
        <div>
          <h1>{t.signIn.title}</h1>
          <p class="muted">{t.signIn.summary}</p>
        </div>
        {setupRequired && <SetupRequired />}
        <Input
          label={t.signIn.username}
          name="username"
          autocomplete="username"
          hint={directories.map(t.signIn.directory).join(" ")}
          required
          autofocus
        />
        <Input
          label={t.signIn.password}
          name="password"
          type="password"
          autocomplete="current-password"
          required
        />
        <ProblemNotice problem={problem ?? (providerError ? t.signIn.providerFailed : undefined)} />
        <Button type="submit" variant="primary" aria-busy={busy}>
          {t.signIn.title}
        </Button>
        {providers
          .filter(({ type }) => type === "oidc")
          .map(({ name }) => (
            <Button key={name} icon={KeyRound} onClick={() => goToProvider(name)}>
              {t.signIn.provider(name)}
            </Button>
          ))}
        <small>
          <ManualLink>{t.manual.read}</ManualLink>
        </small>
      </form>
    </main>
  );
}

function goToProvider(provider: string) {
  const next = location.pathname + location.search;
  location.assign(`/v1/session/start?${new URLSearchParams({ provider, next })}`);
}
