import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  card,
  checkAccessibility,
  createCluster,
  fill,
  link,
  remove,
  rows,
  see,
  seeState,
  tabs,
  visit,
} from "../steps";

export default [
  {
    name: "a cluster that is restored from a backup gets the backup's node pools",
    as: "owner",
    async run(page) {
      await createCluster(page, "original");
      await link(tabs(page), "Node pools").click();
      await act(page, "Add pool", { Name: "batch", Labels: "tier=batch", Autoscaling: true });
      await see(card(page, "Pool batch"), "1 to 3 nodes");
      await seeState(page, "Ready");
      await link(tabs(page), "Backups").click();
      await button(page, "Back up now").click();
      await rows(page).filter({ hasText: "Manual" }).getByRole("link").first().click();

      await button(page, "Restore into a new cluster").click();
      await fill(page, { Name: "recovered" });
      await see(page, "There is room");
      assert.doesNotMatch(await card(page, "On the command line").innerText(), /--worker-count/);
      await see(card(page, "Node pools"), /batch.*1 to 3 nodes.*tier=batch/);
      await checkAccessibility(page);

      await fill(page, { "Restore the node pools": false });
      await see(page, "The cluster will not have the pool batch");
      await see(page, "--worker-count 3");
      await fill(page, { "Restore the node pools": true });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await link(tabs(page), "Node pools").click();
      await see(card(page, "Pool batch"), "tier=batch");
      await see(card(page, "Pool batch"), "1 to 3 nodes");

      await link(tabs(page), "Overview").click();
      await remove(page, "recovered");
      await visit(page, "/clusters", "original");
      await remove(page, "original");
    },
  },
  {
    name: "an owner downloads a backup, and goes back in time",
    as: "owner",
    async run(page) {
      await page.goto("/clusters/new");
      await fill(page, {
        Name: "ledger",
        Project: "acme / web",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await link(tabs(page), "Backups").click();
      await button(page, "Back up now").click();
      await rows(page).filter({ hasText: "Manual" }).getByRole("link").first().click();

      const saved = page.waitForEvent("download");
      await button(page, "Download").click();
      assert.match((await saved).suggestedFilename(), /^ledger-.*\.json$/);
      assert.equal(await readFile(await (await saved).path(), "utf8"), "etcd".repeat(300_000));

      await button(page, "Go back in time").click();
      const dialog = page.getByRole("dialog");
      await see(dialog, "Changes are saved from");
      await checkAccessibility(page);
      await page.waitForFunction(
        (time) => Date.now() > Date.parse(time),
        await dialog.getByLabel("Time").inputValue(),
      );
      await button(dialog, "Restore into a new cluster").click();
      await see(card(page, "On the command line"), /--time \S*\d{4}-/);
      await see(page, "There is room");

      await visit(page, "/clusters", "ledger");
      await remove(page, "ledger");
    },
  },
  {
    name: "a shorter interval keeps the change log, a retention shortens it, and a restore is tested",
    as: "owner",
    async run(page) {
      await page.goto("/clusters/new");
      await fill(page, {
        Name: "journal",
        Project: "acme / web",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await link(tabs(page), "Backups").click();

      await act(page, "Change schedule", { "Minutes between backups": "5" });
      await see(page, /every 5 minutes.*keeps all changes for 24 hours/);

      await act(page, "Change schedule", { "Minutes of changes": "120" });
      await see(page, "keeps all changes for 2 hours");

      await act(page, "Change schedule", { "Minutes between restore tests": "600" });
      await button(page, "Back up now").click();
      await rows(page).filter({ hasText: "Manual" }).waitFor();
      await button(page, "Test a restore").click();
      await see(page, /A restore last worked on .* and took \d+ s/);

      await remove(page, "journal");
    },
  },
] satisfies Scenario[];
