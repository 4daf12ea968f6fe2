// The passwords of registries, mirrors and proxies. The server returns only whom they are for.
import { useState } from "preact/hooks";
import { answer, ApiError } from "../../api/client";
import { t } from "../../text";
import { Checkbox, Input, type Values } from "../../ui/Form";
import { toastError } from "../../ui/toast";
import { changeSettings, Setting } from "./Setting";

const text = t.settings;

export function Passwords({ accounts }: { accounts: string[] }) {
  async function send(values: Values) {
    const passwords = Object.fromEntries(accounts.filter(values).map((account) => [account, ""]));
    if (values("password")) passwords[values("account").trim()] = values("password");
    const task = await answer(changeSettings({ passwords }));
    const unchecked = task.steps[0]?.warnings?.[0];
    if (unchecked) toastError(new ApiError(unchecked));
  }
  return (
    <Setting
      title={text.passwords}
      help={text.passwordsHelp}
      fields={<Fields accounts={accounts} />}
      send={send}
    >
      {accounts.length > 0 && <p>{accounts.join(", ")}</p>}
    </Setting>
  );
}

function Fields({ accounts }: { accounts: string[] }) {
  const [account, setAccount] = useState("");
  return (
    <>
      <Input
        label={text.account}
        name="account"
        placeholder="ci@registry.example:5000"
        value={account}
        onValue={setAccount}
      />
      <Input
        label={t.signIn.password}
        name="password"
        type="password"
        autocomplete="new-password"
        required={account !== ""}
      />
      {accounts.map((name) => (
        <Checkbox key={name} name={name} label={text.removePassword(name)} />
      ))}
    </>
  );
}
