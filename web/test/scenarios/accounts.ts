import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Scenario } from "../scenario";
import {
  act,
  actOnRow,
  button,
  card,
  checkAccessibility,
  checkEveryLook,
  fill,
  link,
  menu,
  rows,
  see,
  seeGone,
  settle,
  tabs,
  title,
  visit,
} from "../steps";

/** createToken returns the secret, which only the dialog shows. */
async function createToken(page: Page, purpose: string) {
  const dialog = page.getByRole("dialog");
  await button(page, "Create token").click();
  await fill(dialog, { Purpose: purpose });
  await button(dialog, "Create").click();
  const secret = await dialog.locator("code").innerText();
  await checkAccessibility(page, "dialog");
  await button(dialog, "Close").click();
  await see(rows(page), purpose);
  assert.ok(!(await page.content()).includes(secret), "the page still has the secret");
  return secret;
}

/** subjectOf asks the server whose token it is, from a tab that is not signed in. */
async function subjectOf(anonymous: Page, token: string) {
  const response = await anonymous.request.get("/v1/auth/whoami", {
    headers: { Authorization: `Bearer ${token}` },
  });
  return response.ok() ? ((await response.json()) as { subject: string }).subject : undefined;
}

export default [
  {
    name: "an administrator manages a user, who changes their own password",
    as: "administrator",
    async run(page, lab) {
      const [first, second, third] = ["the first password", "the second password", "the third password"];
      await page.goto("/users");
      await act(page, "Create user", {
        Username: "uma",
        Password: first,
        Repeat: first,
        "System role": "Operator",
      });
      const row = page.getByRole("table", { name: "Users" }).getByRole("row", { name: "uma" });
      await see(row, "Operator");
      await actOnRow(page, "uma", "Set password", { New: second, Repeat: second });

      const uma = await lab.open();
      await uma.goto("/account");
      await fill(uma, { Username: "uma", Password: second });
      await button(uma, "Sign in").click();
      await act(uma, "Change password", { Current: second, New: third, Repeat: third });
      await see(uma, "Your password has been changed");
      await uma.reload();
      await link(menu(uma), "Hosts").waitFor();

      await act(card(page, "System roles"), "Revoke the operator role of uma");
      await seeGone(link(menu(uma), "Hosts"));
      await actOnRow(page, "uma", "Disable");
      await see(row, "Disabled");
      await title(uma, "Sign in").waitFor();
      await uma.close();
      await actOnRow(page, "uma", "Delete", { Type: "uma" });
      await seeGone(row);
    },
  },
  {
    name: "an owner creates and revokes tokens, also for a service account",
    as: "owner",
    async run(page, lab) {
      const anonymous = await lab.open();
      await page.goto("/");
      await settle(page);
      await page.keyboard.press("Control+k");
      await page.keyboard.type("token");
      await page.getByRole("option", { name: "Account" }).click();
      await see(rows(page), "This session");
      const own = await createToken(page, "laptop");
      assert.equal(await subjectOf(anonymous, own), "olivia");
      await act(page, "Revoke laptop");
      await seeGone(button(page, "Revoke laptop"));
      assert.equal(await subjectOf(anonymous, own), undefined);

      await link(tabs(page), "Service accounts").click();
      await fill(page, { Project: "acme / web" });
      await act(page, "Create service account", { Name: "pipeline" });
      await see(card(page, "pipeline"), "Contributor");
      const lasting = await createToken(page, "deploys");
      await see(rows(page), "in 90d");
      await checkEveryLook(page, "Service accounts");
      assert.match((await subjectOf(anonymous, lasting)) ?? "", /pipeline/);
      await act(page, "Delete", { Type: "pipeline" });
      await seeGone(card(page, "pipeline"));
      assert.equal(await subjectOf(anonymous, lasting), undefined);
      await anonymous.close();
    },
  },
  {
    name: "a cluster leads to the command line, with downloads if the server has them",
    as: "viewer",
    async run(page) {
      await visit(page, "/clusters", "staging");
      await link(page, "service account").click();
      await see(page, "Only the owners of a project can create service accounts");
      await page.goBack();
      await link(page, "Get the command line").click();
      await see(page, "This server offers no downloads");
      await see(page, /pleiad target set \S+ --fingerprint [0-9a-f]{64}/);

      const url = "/downloads/pleiad.zip";
      const files = [{ os: "windows", arch: "amd64", name: "pleiad.zip", url, size: 1 }];
      await page.route("**/downloads/index.json", (route) => route.fulfill({ json: { files } }));
      await page.reload();
      const download = link(page, "Windows amd64");
      assert.deepEqual(
        [await download.getAttribute("href"), await download.getAttribute("download")],
        [url, "pleiad.zip"],
      );
      await checkAccessibility(page);
    },
  },
] satisfies Scenario[];
