import type { Scenario } from "../scenario";
import { button, checkAccessibility, fill, remove, see, seeGone, seeState } from "../steps";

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

      await button(page, "Purge queues").click();
      await fill(dialog, { Node: "hasty-broker-0" });
      await dialog.locator("[type=submit]").click();
      await see(dialog, "on node hasty-broker-0: all messages");
      await fill(dialog, { "Destroy this data": true });
      await dialog.locator("[type=submit]").click();
      await seeGone(dialog);

      await remove(page, "hasty");
    },
  },
] satisfies Scenario[];
