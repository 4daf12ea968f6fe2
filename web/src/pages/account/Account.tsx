import { CircleUserRound, KeyRound } from "lucide-preact";
import { answer, api } from "../../api/client";
import { session, withNewSession } from "../../api/stream";
import { PasswordFields } from "../../parts/PasswordFields";
import type { Destination } from "../../parts/section";
import { t } from "../../text";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Input, type Values } from "../../ui/Form";
import { Page, Tabs } from "../../ui/Page";
import { toast } from "../../ui/toast";
import { CommandLine } from "./CommandLine";
import { ServiceAccounts } from "./ServiceAccounts";
import { Tokens } from "./Tokens";

export const accountPage: Destination = {
  title: t.account.title,
  keywords: t.account.keywords,
  path: "/account",
  icon: CircleUserRound,
  List: Account,
};

function Account() {
  const { subject = "", groups = [] } = session.value ?? {};
  const local = !subject.includes(":"); // Others are PROVIDER:USER.
  const summary = [
    t.account.summary(subject),
    !local && t.password.elsewhere,
    groups.length > 0 && t.account.groups(groups.join(", ")),
  ];
  const changePassword = {
    label: t.password.change,
    icon: KeyRound,
    when: local,
    run: () => openDialog(<ChangePassword username={subject} />),
  };
  const issue = (name: string, ttlSeconds: number) =>
    answer(api.POST("/v1/auth/tokens", { body: { name, ttlSeconds } }));
  return (
    <Page title={t.account.title} summary={summary.filter(Boolean).join(" ")} actions={[changePassword]}>
      <Tabs
        tokens={<Tokens title={t.token.title} summary={t.token.summary} subject={subject} issue={issue} />}
        serviceAccounts={<ServiceAccounts />}
        commandLine={<CommandLine />}
      />
    </Page>
  );
}

function ChangePassword({ username }: { username: string }) {
  async function send(values: Values) {
    const password = values("password");
    await withNewSession(async () => {
      await api.POST("/v1/auth/password", { body: { password: values("current"), newPassword: password } });
      await api.POST("/v1/session", { body: { username, password } });
    });
    toast(t.password.changed);
  }
  return (
    <FormDialog
      title={t.password.change}
      description={t.password.changeHelp}
      verb={t.password.change}
      send={send}
    >
      <Input
        label={t.password.current}
        name="current"
        type="password"
        autocomplete="current-password"
        required
      />
      <PasswordFields label={t.password.new} />
    </FormDialog>
  );
}
