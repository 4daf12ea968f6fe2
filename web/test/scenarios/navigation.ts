import assert from "node:assert/strict";
import type { Locator } from "playwright-core";
import { narrow, users, wide } from "../lab";
import type { Scenario } from "../scenario";
import {
  button,
  card,
  checkAccessibility,
  checkEveryLook,
  fill,
  link,
  menu,
  rows,
  see,
  seeCount,
  seeState,
  settle,
  title,
  tour,
  visit,
} from "../steps";

export default [
  {
    name: "every page is accessible, both wide and light and narrow and dark",
    as: "administrator",
    async run(page) {
      await tour(page, (name) => checkEveryLook(page, name));
    },
  },
  {
    name: "the keyboard is enough to sign in, and to create, find, resize and delete a cluster",
    async run(page, lab) {
      const { keyboard } = page;
      async function command(text: string) {
        await keyboard.press("Control+k");
        await keyboard.type(text);
        await page.getByRole("option", { name: text, selected: true }).waitFor();
        await checkAccessibility(page, "dialog");
        await keyboard.press("Enter");
      }
      await page.goto("/");
      await seeFocus(page.getByLabel("Username"));
      await keyboard.type(users.contributor);
      await keyboard.press("Tab");
      await keyboard.type(`${lab.password}\n`);
      await seeFocus(title(page, "Overview"));

      await command("create cluster");
      await seeFocus(page.getByLabel("Name"));
      await keyboard.type("typed\n");
      await seeState(page, "Ready");
      await command("overview");
      await command("typed");
      await seeFocus(title(page, "typed"));

      const count = page.getByRole("dialog").locator("input");
      for (const key of ["Tab", "Enter"]) await keyboard.press(key);
      await seeFocus(count);
      await keyboard.press("Escape");
      await seeFocus(button(page, "Resize"));
      await keyboard.press("Enter");
      await seeFocus(count);
      for (const key of ["ArrowUp", "Enter"]) await keyboard.press(key);
      await seeCount(rows(card(page, "Nodes")), 4);
      await seeFocus(button(page, "Resize"));

      await command("delete");
      await keyboard.type("typed\n");
      await see(page, "typed has been deleted");
    },
  },
  {
    name: "lists sort and filter, and the back button and a reload keep both",
    as: "operator",
    async run(page) {
      await page.goto("/tenants");
      await button(page, "Name").dblclick();
      await see(rows(page).last(), "acme");
      await fill(page, { Filter: "glob" });
      await seeCount(rows(page), 1);
      await link(page, "globex").click();
      await page.reload();
      await title(page, "globex").waitFor();
      await page.goBack();
      await title(page, "Tenants").waitFor();
      await seeCount(rows(page), 1);
      await see(page.locator("[aria-sort=descending]"), "Name");
    },
  },
  {
    name: "a long list renders its rows as they come into view",
    as: "administrator",
    async run(page) {
      await page.setViewportSize({ ...wide, height: 400 });
      await page.goto("/tasks");
      await settle(page);
      const last = page.locator(
        `[aria-rowindex="${await page.getByRole("table").getAttribute("aria-rowcount")}"]`,
      );
      assert.equal(await last.count(), 0);
      await page.keyboard.press("End");
      await last.waitFor();
    },
  },
  {
    name: "a link to a VM opens before the stream has delivered the VMs",
    as: "viewer",
    async run(page) {
      await visit(page, "/vms", "bastion");
      await page.route("**/v1/events?*", (route) =>
        route.continue({
          url: route
            .request()
            .url()
            .replace(/kinds=[^&]*/, "kinds=project"),
        }),
      );
      await page.reload();
      await title(page, "bastion").waitFor();
    },
  },
  {
    name: "the menu works on a phone, and the chosen theme survives a reload",
    as: "viewer",
    async run(page) {
      await page.setViewportSize(narrow);
      await page.goto("/");
      await button(page, "Menu").click();
      await button(page, "Switch between light and dark").click();
      await checkAccessibility(page);
      await link(menu(page), "Disks").click();
      await menu(page).waitFor({ state: "hidden" });
      await page.reload();
      await title(page, "Disks").waitFor();
      assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), "dark");
    },
  },
  {
    name: "the back button restores the form for a new cluster, and a search of the audit log",
    as: "administrator",
    async run(page) {
      await page.goto("/clusters/new");
      await page.getByText("More options").click();
      await fill(page, {
        Name: "kept",
        Project: "globex",
        Workers: "4",
        "Worker flavor": "large",
        "Root disk": "20",
        Require: true,
        Storage: true,
      });
      await see(page, "--add-on");
      const command = await card(page, "On the command line").innerText();
      await link(menu(page), "Audit log").click();
      await page.goBack();
      assert.equal(await card(page, "On the command line").innerText(), command);
      assert.equal(await page.getByLabel("Worker flavor").inputValue(), "large");
      assert.ok(await page.getByRole("checkbox", { name: "Require separate hosts" }).isChecked());

      await page.goto("/audit?tab=search");
      await fill(page, { User: users.administrator });
      await button(page.getByRole("main"), "Search").click();
      await rows(page).getByRole("link").first().click();
      await page.goBack();
      await see(rows(page), users.administrator);
      assert.equal(await page.getByRole("textbox", { name: "User" }).inputValue(), users.administrator);
    },
  },
  {
    name: "on a phone, rows show their most important details on a second line",
    as: "administrator",
    async run(page) {
      await page.setViewportSize(narrow);
      await page.goto("/audit");
      await see(rows(page), users.administrator);
      await page.goto("/tasks?q=storefront");
      await see(rows(page), "storefront");
      await visit(page, "/clusters", "storefront");
      await see(rows(page), "Control plane");
    },
  },
  {
    name: "the timeline of a cluster's creation",
    as: "administrator",
    async run(page) {
      await page.goto("/tasks?q=storefront");
      await page.getByRole("link", { name: "Create cluster" }).first().click();
      await see(page.getByRole("list", { name: "Timeline" }), "Create the nodes");
      await see(page.getByRole("list", { name: /worker/ }), "Join the cluster");
    },
  },
] satisfies Scenario[];

function seeFocus(element: Locator) {
  return element.and(element.page().locator(":focus")).waitFor();
}
