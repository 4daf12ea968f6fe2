// The cluster type in test/webserver/queue.yaml reaches the server, and the page, only through its image.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { Locator } from "playwright-core";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  card,
  checkAccessibility,
  checkEveryLook,
  fill,
  link,
  remove,
  rows,
  see,
  seeCount,
  seeGone,
  seeState,
  tabs,
} from "../steps";

const choose = (group: Locator, option: string) => group.getByRole("radio", { name: option }).check();

export default [
  {
    name: "the form and the page of a cluster follow the kind in its image",
    as: "contributor",
    async run(page) {
      const group = (name: string) => page.getByRole("group", { name });
      const nodes = (role: string) => rows(card(page, "Nodes")).filter({ hasText: role });

      await page.goto("/clusters/new");
      await fill(page, {
        Name: "orders",
        Project: "acme / web",
        Workers: "4",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await see(page, "Brokers that keep <messages> on their data disks.");
      await see(page, "There is room for 2 nodes");
      for (const absent of ["Workers", "Pod network", "Run workloads", "Storage"])
        assert.equal(await page.getByLabel(absent).count(), 0, `the form has the field ${absent}`);
      assert.equal(await page.getByText("not fully tested").count(), 0);

      await page.getByLabel("Broker flavor").waitFor();
      await see(card(page, "Settings"), "Cannot be changed later");

      await fill(page, { "Max memory": "32" });
      await see(card(page, "Settings"), "Enter a whole number from 64 to 4096");
      await fill(page, { "Max memory": "512", "Virtual host": "Shop" });
      await page.getByLabel("Virtual host").and(page.locator("[aria-invalid=true]")).waitFor();
      await see(card(page, "Settings"), /^Must match.*Shop/);

      await choose(group("Registry nodes"), "3");
      await fill(page, { "Dashboard nodes": "1", "Data disk": "20", Durable: false, Overflow: "drop" });
      await fill(page, { mqtt: true, Queues: "jobs, mail" });
      await see(page, "The dashboard has never run on real nodes.");
      await checkEveryLook(page, "the form");
      await fill(page, { "Virtual host": "shop" });

      await page.reload();
      await see(page, "There is room for 5 nodes");
      const command = await card(page, "On the command line").innerText();
      assert.deepEqual(command.match(/--(role|set|data-disk-size|worker-count) \S+/g), [
        "--role registry=3",
        "--role dashboard=1",
        "--set maxMemory=512",
        "--set virtualHost=shop",
        "--set durable=false",
        "--set overflow=drop",
        "--set protocols=amqp,mqtt",
        "--set queues=jobs,mail",
        "--data-disk-size 20",
      ]);
      await button(page, "Create cluster").click();

      await seeState(page, "Ready");
      await see(card(page, "Details"), "Message queue v2.1.0");
      assert.deepEqual(await card(page, "Settings").getByRole("definition").allInnerTexts(), [
        "No",
        "512",
        "drop",
        "shop",
        "amqp, mqtt",
        "jobs, mail",
      ]);
      await see(card(page, "Connect"), /eval "\$\(pleiad cluster env.*orders/s);
      await see(card(page, "Connect"), "queuectl list");
      assert.equal(await button(page, "Download kubeconfig").count(), 0);
      assert.doesNotMatch(await tabs(page).innerText(), /Add-ons/);
      await seeCount(nodes("Registry"), 3);
      await checkEveryLook(page, "the cluster's page");

      await button(page, "Resize").click();
      const groups = await page.getByLabel("Group").getByRole("option").allInnerTexts();
      assert.deepEqual(groups, ["Broker nodes", "Registry nodes", "Dashboard nodes"]);
      await fill(page.getByRole("dialog"), { Group: "Registry" });
      await choose(page.getByRole("dialog"), "5");
      await checkAccessibility(page, "dialog");
      await button(page.getByRole("dialog"), "Resize").click();
      await seeCount(nodes("Registry"), 5);
      await seeState(page, "Ready");

      await link(tabs(page), "Node pools").click();
      const pool = card(page, "Dashboard nodes");
      await button(pool, "Resize").waitFor();
      assert.equal(await button(pool, "Delete").or(button(page, "Add pool")).count(), 0);
      await act(pool, "Resize", { Nodes: "0" });
      await link(tabs(page), "Overview").click();
      await seeGone(nodes("Dashboard"));
      await seeState(page, "Ready");

      await link(tabs(page), "History").click();
      await link(card(page, "History"), "Create cluster").first().click();
      await see(card(page, "Steps"), "Start the Registry nodes");
      await see(card(page, "Steps"), "Start the control plane");
      await see(card(page, "Steps"), "Join the other nodes");
      await page.goBack();
      await remove(page, "orders");

      await page.goto("/disks?q=orders");
      await rows(page).getByRole("link").first().click();
      await see(page, "only owners can use it");
      await act(page, "Share with the project");
      await seeGone(page.getByText("only owners can use it"));
    },
  },
  {
    name: "an owner changes a cluster, runs an action, gives an application a login, and rotates the CA",
    as: "owner",
    async run(page) {
      const dialog = page.getByRole("dialog");
      await page.goto("/clusters/new");
      await fill(page, {
        Name: "mail",
        Project: "acme / web",
        Type: "Message queue",
        "Deletion protection": false,
      });
      await button(page, "Create cluster").click();
      await seeState(page, "Ready");

      await button(page, "Change").click();
      await fill(dialog, {
        "Max memory": "4096",
        "Data disk": "12",
        "Disks grow to": "1 TB",
        "Flavor: Broker": "cluster-other-vm",
      });
      assert.equal(await dialog.getByLabel("Durable").count(), 0, "the dialog offers a fixed setting");
      await see(dialog, "Pleiad will replace these nodes");
      await button(dialog, "Change").click();
      await see(dialog, "it has only 2048 MB");
      await checkAccessibility(page, "dialog");
      await fill(dialog, { "Max memory": "1000" });
      await button(dialog, "Change").click();
      await see(card(page, "Settings"), "1000");
      await see(card(page, "Details"), "12 GiB");
      await see(card(page, "Details"), "1024 GB");
      await seeGone(rows(card(page, "Nodes")).filter({ hasText: "mail-broker-0" }));
      await seeState(page, "Ready");

      await button(page, "Change").click();
      await dialog.locator("summary", { hasText: /^Parameters/ }).click();
      await dialog.locator("summary", { hasText: "All parameters" }).click();
      await see(dialog, "error, info, debug · default info · reload");
      await fill(dialog, { Parameters: "heartbeat = 1" });
      await button(dialog, "Change").click();
      await see(dialog.getByRole("alert"), /heartbeat.*5/);
      await checkAccessibility(page, "dialog");
      await fill(dialog, { Parameters: "heartbeat = 2min\nlog.level = debug" });
      await button(dialog, "Change").click();
      await see(card(page, "Settings"), "debug");
      await seeState(page, "Ready");

      await act(page, "Purge queues", { Node: "mail-broker-1", "Destroy this data": true });
      await link(tabs(page), "History").click();
      await see(page, /ompleted \(purge-queues on mail-broker-1\)/);

      await link(tabs(page), "Logins").click();
      await button(page, "Add login").click();
      await fill(dialog, { Name: "shop", Role: "Consumer" });
      await button(dialog, "Create").click();
      await see(dialog, /^[A-Z2-7]{26}$/);
      await checkAccessibility(page, "dialog");
      const [keytab] = await Promise.all([page.waitForEvent("download"), button(dialog, "keytab").click()]);
      const bytes = await readFile(await keytab.path());
      assert.deepEqual([bytes[0], bytes[1], bytes.length], [5, 2, bytes.readUInt32BE(2) + 6]);
      await button(dialog, "Close").click();
      await see(page, "Consumer · app_shop_");
      await checkEveryLook(page, "the logins");
      await act(page, "Revoke shop", { Type: "shop" });
      await seeGone(page.getByText("Consumer · app_shop_"));

      await link(tabs(page), "Keys").click();
      await see(page, "The CA of the <brokers>");
      await act(page, "Rotate", { Key: "ca" });
      await see(page, "The new key is trusted, and the old one is in use");
      await checkEveryLook(page, "the keys");
      await act(page, "Drop old keys", { Type: "mail" });
      await see(page, "In use · Generation 2");

      await act(page, "Delete", { "Also delete": true, Type: "mail" });
      await see(page, "mail has been deleted");
    },
  },
] satisfies Scenario[];
