import assert from "node:assert/strict";
import type { Scenario } from "../scenario";
import { act, button, card, checkAccessibility, fill, remove, see, seeGone, seeState, visit } from "../steps";

export default [
  {
    name: "a database is protected, and its deletion says what is lost",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      await page.goto("/clusters/new");
      await fill(page, { Name: "precious", Project: "acme / web", Type: "Message queue" });
      await see(page, "--deletion-protection");
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");

      await button(page, "Delete").click();
      await see(dialog, "has deletion protection");
      await button(dialog, "Cancel").click();

      await button(page, "Unprotect").click();
      await button(page, "Protect").waitFor();
      await button(page, "Delete").click();
      await see(dialog, "This destroys, in project acme/web");
      await see(dialog, /The project keeps \d data disks?/);
      await dialog.locator("[name=deleteVolumes]").check();
      await see(dialog.getByRole("listitem").last(), /data disks? \(\d+ GB\): precious/);
      await checkAccessibility(page, "dialog");
      await button(dialog, "Cancel").click();

      await remove(page, "precious");
    },
  },
  {
    name: "a form that is submitted at once stops at the data that it would destroy",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      await page.goto("/clusters/new");
      await fill(page, {
        Name: "hasty",
        Project: "acme / web",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");

      let arrive = () => {};
      const arrived = new Promise<void>((resolve) => (arrive = resolve));
      await page.route("**/Losses-*.js", (route) => arrived.then(() => route.continue()));

      await button(page, "Purge queues").click();
      await fill(dialog, { Node: "hasty-broker-0" });
      assert.equal(await dialog.locator("[type=submit]").isEnabled(), false);
      arrive();

      await dialog.locator("[type=submit]").click();
      await see(dialog, "on node hasty-broker-0: all messages");
      await fill(dialog, { "Destroy this data": true });
      await dialog.locator("[type=submit]").click();
      await seeGone(dialog);

      await remove(page, "hasty");
    },
  },
  {
    name: "a deleted database comes back, and an owner purges it",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      const row = (name: string) => page.getByRole("row").filter({ hasText: name });
      await page.goto("/clusters/new");
      await fill(page, {
        Name: "regret",
        Project: "acme / web",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await remove(page, "regret");

      await page.goto("/deleted");
      await button(row("regret"), "Restore").click();
      await see(dialog, /It gets its data from \d data disks?/);
      await checkAccessibility(page, "dialog");
      await fill(dialog, { Name: "relief" });
      await dialog.locator("[type=submit]").click();
      await seeState(page, "Ready");
      await remove(page, "relief");

      await page.goto("/deleted");
      await row("relief").waitFor();
      await checkAccessibility(page);
      await button(row("relief"), "Purge").click();
      await see(dialog, "the deleted cluster relief");
      await dialog.getByRole("textbox").fill("relief");
      await dialog.locator("[type=submit]").click();
      await seeGone(row("relief"));
    },
  },
  {
    name: "a disk is backed up, and comes back as a copy",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      const backups = card(page, "Backups");
      await page.goto("/disks");
      await act(page, "Create disk", { Name: "ledger", Size: "1" });
      await visit(page, "/disks", "ledger");
      await seeState(page, "Detached");

      await act(backups, "Change schedule", { "Backups to keep": "3" });
      await see(backups, "keeps the last 3");
      await see(backups, "Ready");
      await checkAccessibility(page);

      await button(backups, "Restore").click();
      await see(dialog, "all changes to 1 disk");
      await fill(dialog, { "Name of a copy": "ledger-copy" });
      await seeGone(dialog.getByText("all changes to 1 disk"));
      await dialog.locator("[type=submit]").click();
      await seeGone(dialog);
      await visit(page, "/disks", "ledger-copy");
      await remove(page, "ledger-copy");

      await page.goto("/backups");
      await see(card(page, "Backups of VMs and disks"), "ledger");
      await visit(page, "/disks", "ledger");
      await act(backups, "Delete", { Type: await backups.getByRole("cell").first().innerText() });
      await see(backups, "No backups yet");
      await remove(page, "ledger");
    },
  },
] satisfies Scenario[];
