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
  seeCount,
  seeGone,
  seeState,
  tabs,
  visit,
} from "../steps";

export default [
  {
    name: "a contributor creates, connects to, resizes, upgrades and deletes a cluster",
    as: "contributor",
    async run(page) {
      await page.goto("/");
      await button(page, "Create cluster").click();
      await fill(page, { Name: "journey", Workers: "1" });
      await see(page, "There is room for 2 nodes");
      await see(
        page,
        /pleiad cluster create.*--tenant acme --project web.*--name journey.*--worker-count 1/s,
      );
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await seeCount(rows(card(page, "Nodes")), 2);
      await see(card(page, "Details"), "Creator and owner");

      const [download] = await Promise.all([
        page.waitForEvent("download"),
        button(page, "Download kubeconfig").click(),
      ]);
      await see(card(page, "Connect"), download.suggestedFilename());
      const endpoint = await card(page, "Details").getByText("https://").innerText();
      assert.match(await readFile(await download.path(), "utf8"), new RegExp(endpoint));

      await act(page, "Resize", { Nodes: "3" });
      await seeCount(rows(card(page, "Nodes")), 4);
      await see(card(page, "Health"), "4 of 4 nodes are Ready");
      await act(page, "Upgrade", { Version: "v1.37.1" });
      await see(card(page, "Details"), "Kubernetes v1.37.1");
      await seeState(page, "Ready");
      await act(page, "Change", { "Upgrade window": "Sat 02:00-06:00" });
      await see(card(page, "Details"), "Sat 02:00-06:00");

      await link(tabs(page), "History").click();
      await see(card(page, "History"), "Upgrade cluster");
      const upgrade = await link(card(page, "History"), "Upgrade cluster").first().elementHandle();
      await act(page, "Resize", { Nodes: "2" });
      await see(card(page, "History"), /Completed.*from 3 to 2 nodes/);
      assert.equal(await upgrade?.innerText(), "Upgrade cluster", "a link changed when newer events arrived");
      for (const [change, step] of [
        [/Completed.*from 1 to 3 nodes/, "Create the nodes"],
        [/Completed.*from 3 to 2 nodes/, "Drain and remove the nodes"],
      ] as const) {
        await link(page.getByRole("listitem").filter({ hasText: change }), "Resize cluster").press("Enter");
        await see(card(page, "Steps"), step);
        await page.goBack();
      }

      await button(page, "Delete").click();
      await fill(page, { Type: "another-name" });
      assert.equal(await button(page.getByRole("dialog"), "Delete").isEnabled(), false);
      await button(page, "Cancel").click();
      await remove(page, "journey");
    },
  },
  {
    name: "the form shows what exceeds the quota, and the server refuses it",
    as: "owner",
    async run(page) {
      await page.goto("/clusters/new");
      await fill(page, { Project: "acme / sandbox" });
      await see(card(page, "Cost"), "over the limit");
      await button(page, "Create cluster").click();
      await see(
        page.getByRole("alert"),
        "Not enough quota for VMs: the total would be 3, but the limit is 2.",
      );
      await checkAccessibility(page);

      await fill(page, { Project: "acme / web" });
      await see(page, "There is room for 3 nodes");
      await seeGone(page.getByRole("alert"));
    },
  },
  {
    name: "a failed cluster shows the end of the log, and resumes",
    as: "contributor",
    async run(page) {
      await createCluster(page, "fail-once", "Failed");
      await see(page.getByRole("group", { name: "End of the log" }), /\w/);
      await checkAccessibility(page);
      await button(page, "Resume from the failed step").press("Enter");
      await seeState(page, "Ready");
      await remove(page, "fail-once");
    },
  },
  {
    name: "a contributor adds, resizes and deletes a node pool",
    as: "contributor",
    async run(page) {
      await createCluster(page, "pooled");
      await link(tabs(page), "Node pools").click();
      await act(page, "Add pool", { Name: "batch", Labels: "tier=batch", Taints: "slow=yes:NoExecute" });
      const pool = card(page, "Pool batch");
      await see(pool, "tier=batch");
      await see(pool, "slow=yes:NoExecute");
      await act(pool, "Resize", { Autoscaling: true, Maximum: "4" });
      await see(pool, "1 to 4 nodes");

      await seeState(page, "Ready");
      await button(page, "Resize").first().click();
      await fill(page.getByRole("dialog"), { Group: "batch" });
      await see(page, "Autoscaling keeps this pool");
      await fill(page.getByRole("dialog"), { Nodes: "9" });
      await see(page, "Enter a whole number from 1 to 4");
      await link(page, "Change the range").click();

      await act(pool, "Delete", { Type: "batch" });
      await seeGone(pool);

      await seeState(page, "Ready");
      await remove(page, "pooled");
    },
  },
  {
    name: "a canceled task is undone, which a tab that slept meanwhile shows too",
    as: "contributor",
    async run(page, lab) {
      await createCluster(page, "undone");
      await link(tabs(page), "Node pools").click();
      await act(page, "Add pool", { Name: "stuck" });
      await card(page, "Pool stuck").waitFor();
      await link(tabs(page), "Overview").click();

      const sleeper = await lab.open("contributor");
      await sleeper.clock.install();
      await sleeper.goto(page.url());
      await button(sleeper, "Cancel task").waitFor();
      await sleeper.clock.pauseAt(Date.now() + 3_600_000);

      await act(page, "Cancel task");
      await see(page, "Undo a canceled task");
      await seeState(page, "Ready");
      await seeGone(rows(card(page, "Nodes")).filter({ hasText: "stuck" }));

      await sleeper.clock.resume();
      await see(sleeper, "Undo a canceled task");
      await sleeper.close();
      await remove(page, "undone");
    },
  },
  {
    name: "an owner changes the settings of Kubernetes, and the labels of a pool",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      await createCluster(page, "tuned");
      await button(page, "Change").click();
      await dialog.getByText("Advanced settings").click();
      await fill(dialog, { "API server flags": "--authorization-mode=AlwaysAllow" });
      await button(dialog, "Change").click();
      await see(dialog, "cannot have --authorization-mode");
      await fill(dialog, { "API server flags": "--event-ttl=24h --profiling=false" });
      await button(dialog, "Change").click();
      await see(card(page, "Settings"), "--event-ttl=24h --profiling=false");
      await seeState(page, "Ready");

      await link(tabs(page), "Node pools").click();
      const pool = card(page, "Pool workers");
      await button(pool, "Change").click();
      await dialog.getByText("Advanced settings").click();
      await fill(dialog, { Labels: "node-role.kubernetes.io/web=", "Max pods": "200" });
      await button(dialog, "Change").click();
      await see(pool, "node-role.kubernetes.io/web=");
      await see(pool, "maxPods=200");
      await seeState(page, "Ready");
      await remove(page, "tuned");
    },
  },
  {
    name: "a contributor enables, configures and disables an add-on",
    as: "contributor",
    async run(page) {
      await createCluster(page, "extended");
      await link(tabs(page), "Add-ons").click();
      const storage = card(page, "Storage");
      await act(storage, "Enable");
      await see(storage, "Available");
      await act(storage, "Disable");
      await button(storage, "Enable").waitFor();

      const balancer = card(page, "Load balancer");
      await act(balancer, "Configure", { Addresses: "3" });
      await see(balancer, /( · [\d.]+){3}/);
      await remove(page, "extended");
    },
  },
  {
    name: "an owner backs up a cluster, and restores it in place and as a copy",
    as: "owner",
    async run(page) {
      await createCluster(page, "precious");
      await link(tabs(page), "Backups").click();
      await act(page, "Change schedule", { Minutes: "30" });
      await see(page, "every 30 minutes");
      await button(page, "Back up now").click();
      await rows(page).filter({ hasText: "Manual" }).getByRole("link").first().click();
      const backup = page.url();

      await act(page, "Restore", { Type: "precious" });
      await link(tabs(page), "History").click();
      await see(page.getByRole("listitem").filter({ hasText: "Restore cluster" }), "Completed");
      await seeState(page, "Ready");
      await remove(page, "precious");

      await page.goto(backup);
      await button(page, "Restore into a new cluster").click();
      await see(page, "--from-backup");
      await fill(page, { Name: "twin" });
      await page.getByText("More options").click();
      await fill(page, { "Root disk": "12" });
      await see(card(page, "Differences from the original"), "12 GB");
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");
      await remove(page, "twin");
    },
  },
  {
    name: "deleting a cluster deletes its volumes on request",
    as: "contributor",
    async run(page) {
      await visit(page, "/clusters", "ci-runners");
      await link(tabs(page), "Volumes").click();
      const volume = await rows(page).getByRole("link").first().getAttribute("href");
      await act(page, "Delete", { "Also delete": true, Type: "ci-runners" });
      await see(page, "ci-runners has been deleted");
      await page.goto(volume!);
      await see(page, /does not exist|has been deleted/);
    },
  },
  {
    name: "an operator drains a host and sees its nodes move",
    as: "operator",
    async run(page, lab) {
      const tenant = await lab.open("contributor");
      await createCluster(tenant, "nomad");
      await page.goto("/hosts");
      const node = page.getByRole("link", { name: "nomad-worker-0" });
      const name = await page.getByRole("article").filter({ has: node }).getByRole("heading").innerText();
      const host = page.getByRole("article", { name, exact: true });

      await act(host, "Drain");
      await seeGone(host.getByRole("link", { name: "nomad-" }).first());
      await seeCount(page.getByRole("link", { name: "nomad-" }), 3);
      await button(host, "Return to service").press("Enter");
      await button(host, "Drain").waitFor();

      await visit(page, "/hosts", name);
      await seeState(page, "Ready");
      await see(card(page, "Recent activity"), "Drain host");
      const auditor = await lab.open("auditor");
      await auditor.goto("/audit");
      await see(rows(auditor), "Drain host");
      await auditor.close();
      await remove(tenant, "nomad");
      await tenant.close();
    },
  },
  {
    name: "the resize dialog replaces the number, and says what will happen",
    as: "contributor",
    async run(page) {
      await visit(page, "/clusters", "storefront");
      await button(page, "Resize").click();
      const dialog = page.getByRole("dialog");
      await see(dialog, "Currently 5");
      await page.keyboard.type("8");
      await see(dialog, "Adds 3 nodes");
      await fill(dialog, { Nodes: "0" });
      await see(dialog, "Removes all 5 workers");
      await checkAccessibility(page, "dialog");
      await fill(dialog, { Group: "Control plane" });
      await seeCount(dialog.getByRole("radio"), 3);
      await fill(dialog, { 1: true });
      await see(dialog, "Removes 2 nodes");
      await checkAccessibility(page, "dialog");
    },
  },
  {
    name: "forms mark invalid input at the field, and drop an error when the input changes",
    as: "contributor",
    async run(page) {
      await page.goto("/clusters/new");
      await fill(page, { Workers: "2.5" });
      await page.getByLabel("Workers").and(page.locator("[aria-invalid=true]")).waitFor();
      await see(page, "Enter a whole number from 0 to 1000");
      await see(page, "Correct the marked field");
      await checkAccessibility(page);

      await visit(page, "/clusters", "storefront");
      await button(page, "Resize").click();
      const dialog = page.getByRole("dialog");
      await fill(dialog, { Nodes: "100" });
      await button(dialog, "Resize").click();
      await see(dialog.getByRole("alert"), /Not enough quota for VMs.*Also over the limit: CPUs/);
      await fill(dialog, { Nodes: "6" });
      await seeGone(dialog.getByRole("alert"));
    },
  },
  {
    name: "nodes with long names can be told apart",
    as: "contributor",
    async run(page) {
      const name = "payments-production-europe-west";
      await createCluster(page, name);
      const cell = page.getByTitle(`${name}-worker-1`, { exact: true });
      const outer = (await cell.boundingBox())!;
      const ending = (await cell.getByText("worker-1").boundingBox())!;
      assert.ok(
        ending.x > outer.x && ending.x + ending.width <= outer.x + outer.width + 1,
        "the ending is cut off",
      );
      await remove(page, name);
    },
  },
] satisfies Scenario[];
