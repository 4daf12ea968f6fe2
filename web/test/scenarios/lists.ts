import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { Scenario } from "../scenario";
import {
  act,
  actOnRow,
  button,
  checkEveryLook,
  fill,
  link,
  menu,
  rows,
  see,
  seeGone,
  seeState,
  tabs,
} from "../steps";

export default [
  {
    name: "a list acts on one row, and on several",
    as: "contributor",
    async run(page) {
      for (const name of ["batch-a", "batch-b", "batch-c"]) {
        await page.goto("/disks");
        await act(page, "Create disk", { Name: name, Size: "1" });
        await seeState(page, "Detached");
      }
      await page.goto("/disks?q=batch-");
      await actOnRow(page, "batch-a", "Resize", { Size: "3" });
      await see(rows(page), "3 GiB");
      await fill(page, { "Select batch-b": true });
      await button(page, "Select all").click();
      await checkEveryLook(page, "Selection");
      await act(page.getByRole("group", { name: "3 selected" }), "Delete", { Type: "delete 3" });
      await see(page, "Nothing matches");
    },
  },
  {
    name: "lists show available upgrades, the clusters of VMs, and whole names",
    as: "operator",
    async run(page) {
      await page.goto("/clusters?q=staging");
      await page.getByRole("img", { name: "Upgrade available: v1.37.1" }).waitFor();
      await page.goto("/vms?q=staging-master");
      await link(rows(page), "staging").waitFor();
      await fill(page, { Standalone: true });
      await see(page, "Nothing matches");

      const name = "payments-restored-from-the-second-copy";
      await page.goto("/flavors");
      await act(page, "Create flavor", { Name: name });
      await link(menu(page), "Flavors").click();
      const isCut = await link(page, name)
        .locator("span")
        .first()
        .evaluate((start) => start.scrollWidth > start.clientWidth);
      assert.equal(isCut, false, "the name is cut although there is room");

      await actOnRow(page, name, "Delete", { Type: name });
      await seeGone(link(page, name));
      await link(menu(page), "Tasks").click();
      await see(rows(page).filter({ hasText: "Delete flavor" }), name);
    },
  },
  {
    name: "the audit log finds an operation, and exports the entries",
    as: "auditor",
    async run(page, lab) {
      const anonymous = await lab.open();
      await anonymous.request.post("/v1/session", {
        data: { username: "vera", password: "not her password" },
      });
      await anonymous.close();
      await page.goto("/audit");
      await rows(page)
        .filter({ hasText: "Refused" })
        .filter({ hasText: "vera (unverified)" })
        .first()
        .waitFor();

      await link(tabs(page), "Search").click();
      await fill(page, { Operation: "login" });
      await button(page.getByRole("main"), "Search").click();
      const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Export").click()]);
      const lines = (await readFile(await download.path(), "utf8")).trim().split("\n");
      const operations = lines.map((line) => (JSON.parse(line) as { operation: string }).operation);
      assert.deepEqual([...new Set(operations)], ["login"]);
    },
  },
] satisfies Scenario[];
