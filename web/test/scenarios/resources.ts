import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { users } from "../lab";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  card,
  checkAccessibility,
  fill,
  link,
  menu,
  remove,
  rows,
  see,
  seeCount,
  seeState,
  tabs,
  visit,
} from "../steps";

export default [
  {
    name: "a contributor runs a VM with a disk, and types into its console",
    as: "contributor",
    async run(page) {
      await page.goto("/vms");
      await act(page, "Create VM", { Name: "scratch", Image: "debian", Flavor: "medium" });
      await seeState(page, "Running");

      await link(tabs(page), "Console").click();
      await see(page, "Connected to");
      await page.keyboard.type("hello there");
      await see(page.locator(".xterm-rows"), "hello there");
      await page.keyboard.press("Shift+Tab");
      await button(page, "Reconnect").and(page.locator(":focus")).waitFor();

      await link(menu(page), "Disks").click();
      await act(page, "Create disk", { Name: "notes", Size: "1" });
      await act(page, "Attach", { VM: "scratch" });
      await link(card(page, "Details"), "notes").click();
      await act(page, "Detach");
      await visit(page, "/disks", "notes");
      await seeState(page, "Detached");
      await act(page, "Clone", { Name: "more-notes" });
      await see(card(page, "Details"), "Copy of");
      await act(page, "Resize", { Size: "2048 MB" });
      await see(card(page, "Details"), "2 GiB");
      await link(card(page, "Details"), "notes").click();
      await remove(page, "notes");

      await visit(page, "/vms", "scratch");
      await act(page, "Stop");
      await seeState(page, "Stopped");
      await remove(page, "scratch");
    },
  },
  {
    name: "an owner says who may connect to a VM",
    as: "administrator",
    async run(page) {
      await visit(page, "/vms", "bastion");
      await act(page, "Firewall", { "Allowed sources": "10.1.0.0/16" });
      await see(card(page, "Details"), "10.1.0.0/16");
    },
  },
  {
    name: "a project shows its usage as a chart and a file, and the clusters that break its rules",
    as: "administrator",
    async run(page) {
      await visit(page, "/projects", "web");
      await link(tabs(page), "Usage").click();
      await see(card(page, "Usage"), "GB-hours");
      const file = page.waitForEvent("download");
      await button(page, "Download CSV").click();
      assert.match(await readFile(await (await file).path(), "utf8"), /"acme","web",.*"vm.memory","GB",\d/);

      await link(tabs(page), "Rules").click();
      await act(page, "Change rules", { "Allowed sources": true });
      await see(card(page, "Clusters that break a rule"), "Everybody may connect to it");
      await act(page, "Change rules", { "Allowed sources": false });
      await see(card(page, "Clusters that break a rule"), "There are none");
    },
  },
  {
    name: "an administrator sets up a tenant, and the audit log records it",
    as: "administrator",
    async run(page) {
      await page.goto("/tenants");
      await act(page, "Create tenant", { Name: "umbrella", CPUs: "40" });
      await act(page, "Change quota", { CPUs: "80" });
      await see(page, "0 of 80");
      await act(page, "Change address limit", { Limit: "12" });
      await see(card(page, "Addresses"), "0 of 12");
      await act(page, "Create project", { Name: "lab", Share: "50" });
      await see(card(page, "Quota"), "0 of 40");
      await button(page, "Change quota").click();
      await see(page, "Required, because the tenant has a limit");
      await fill(page.getByRole("dialog"), { CPUs: "", VMs: "49.5" });
      await seeCount(page.locator("[aria-invalid=true]"), 2);
      await button(page, "Cancel").click();
      await act(page, "Change quota", { CPUs: "10" });
      await see(card(page, "Quota"), "0 of 10");
      await remove(page, "lab");
      await visit(page, "/tenants", "umbrella");
      await remove(page, "umbrella");

      await link(menu(page), "Audit log").click();
      const entry = rows(page).filter({ hasText: "Delete tenant" });
      await see(entry, users.administrator);
      await link(tabs(page), "Search").click();
      await fill(page, { Object: "umbrella", Since: "2020-01-01T00:00" });
      await button(page.getByRole("main"), "Search").click();
      await see(entry, users.administrator);
    },
  },
  {
    name: "an operator keeps warm clusters",
    as: "operator",
    async run(page) {
      await page.goto("/warm-pools");
      await act(page, "Create warm pool", { Name: "tiny", Workers: "0" });
      await see(card(page, "Details"), "1 of 1");
      await act(page, "Resize", { Number: "2" });
      await seeCount(rows(page), 2);
      await remove(page, "tiny");

      await page.goto("/warm-pools");
      await act(page, "Create warm pool", { Name: "spares", Keeps: "Spare worker nodes" });
      await see(card(page, "Details"), "1 of 1");
      await see(rows(page), "spare-");
      await remove(page, "spares");
    },
  },
  {
    name: "a host has charts for the last hour and day, and a link to Prometheus if there is one",
    as: "operator",
    async run(page) {
      await page.goto("/hosts");
      await page.getByRole("article").getByRole("link").first().click();
      const charts = page.getByRole("img", { name: /with a peak of (?!0$)/ });
      await seeCount(charts, 3);
      await Promise.all([page.waitForResponse(/usage\?range=day/), fill(page, { "Last day": true })]);
      await seeCount(charts, 3);

      await page.request.patch("/v1/deployments/default", {
        data: { prometheusUrl: "https://prometheus.example" },
      });
      await link(page, "Prometheus").and(page.locator("[href^='https://prometheus.example']")).waitFor();
    },
  },
  {
    name: "the host map labels its figures, and finds the hosts of a tenant",
    as: "operator",
    async run(page) {
      await page.goto("/hosts?q=initech");
      const host = page.getByRole("article").first();
      await see(host, "initech");
      await see(host, /\d of \d+ reserved/);
      await see(host, "in use now");
    },
  },
  {
    name: "a drain says why a suspended VM stays, and moves it once it is resumed",
    as: "administrator",
    async run(page) {
      await visit(page, "/vms", "warehouse");
      const vm = `/v1${new URL(page.url()).pathname}`;
      await page.request.post(`${vm}/suspend`);
      await seeState(page, "Suspended");
      await card(page, "Details").locator("[href^='/hosts/']").click();
      await button(page, "Drain").click();
      await see(page.getByRole("dialog"), "shut down while its disks are copied");
      await button(page.getByRole("dialog"), "Drain").click();
      await seeState(page, "Drain blocked");
      const notice = page.locator(".notice[data-tone=warn]");
      await link(notice, "warehouse").waitFor();
      await see(notice, "resume or stop it");
      await checkAccessibility(page);
      await page.request.post(`${vm}/resume`);
      await seeCount(link(page, "warehouse"), 0);
      await button(page, "Return to service").press("Enter");
      await seeState(page, "Ready");
    },
  },
  {
    name: "the dialog for a deletion says up front what prevents it",
    as: "administrator",
    async run(page) {
      for (const [path, name, blocker] of [
        ["/tenants", "globex", "while it has 1 project"],
        ["/vms", "postgres", "while it has 1 persistent disk"],
      ] as const) {
        await visit(page, path, name);
        await button(page, "Delete").click();
        await see(page.getByRole("dialog"), blocker);
        await checkAccessibility(page, "dialog");
      }
    },
  },
] satisfies Scenario[];
