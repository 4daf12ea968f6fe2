import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { planFor } from "../lab";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  card,
  checkAccessibility,
  createCluster,
  fill,
  link,
  menu,
  remove,
  rows,
  see,
  seeCount,
  seeGone,
  seeState,
  title,
  visit,
} from "../steps";
import { addHost, createAdministrator } from "../wizard";

export default [
  {
    name: "an administrator manages hosts, subnets, images and cluster types",
    empty: true,
    async run(page, lab) {
      const plan = planFor(lab);
      const [dialog, details] = [page.getByRole("dialog"), card(page, "Details")];
      await createAdministrator(page, plan);
      await link(menu(page), "Hosts").click();
      await button(page, "Add host").click();
      await fill(page, { Address: "nowhere.invalid" });
      await button(page, "Check host").click();
      await see(page.getByRole("alert"), "nowhere.invalid");
      await addHost(page, plan);
      await seeState(page, "Ready");

      await act(page, "Set zone", { Zone: "basement" });
      await see(details, "basement");
      await act(page, "Change overcommitment", { Virtual: "2.5" });
      await see(details, "2.5 virtual CPUs for each CPU");
      await see(card(page, "Capacity"), "0 of 80 reserved");
      await button(page, "Change credentials").click();
      await fill(dialog, { Password: "wrong" });
      await button(dialog, "Save").click();
      await dialog.getByRole("alert").waitFor();
      await button(dialog, "Cancel").click();
      await act(page, "Change credentials", { Password: lab.host.password });
      await button(page, "Refresh").click();
      await see(card(page, "Recent activity"), "Read the host's state");
      await button(page, "Check").click();
      await see(dialog, /checks? passed/);
      await button(dialog, "Run a trial node").click();
      await see(dialog, "No cluster type is enabled");
      await checkAccessibility(page, "dialog");
      await button(dialog, "Close").click();

      await link(menu(page), "Subnets").click();
      await act(page, "Create subnet", {
        Proposal: "yourself",
        Name: "lab",
        CIDR: "100.73.0.0/24",
        First: "100.73.0.10",
        Last: "100.73.0.19",
      });
      await see(details, "10 of 10");
      await act(page, "Change", { Name: "renamed" });
      await title(page, "renamed").waitFor();

      await link(menu(page), "Images").click();
      async function upload(file: Parameters<typeof page.setInputFiles>[1], name: string) {
        await button(page, "Upload image").click();
        await dialog.getByLabel("File").setInputFiles(file);
        await fill(dialog, { Name: name });
        await checkAccessibility(page, "dialog");
        await button(dialog, "Upload image").click();
      }
      await upload({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("not an image") }, "");
      await page.getByRole("alert").waitFor();

      await page.route("**/v1/images", () => undefined); // The request hangs.
      await upload(lab.imageFile, "canceled");
      await page.getByRole("meter", { name: "Uploading canceled" }).waitFor();
      await checkAccessibility(page);
      await button(page, "Cancel upload").click();
      await seeGone(page.getByRole("meter"));
      await page.unrouteAll();

      await upload(lab.imageFile, "nodes");
      await see(rows(page).filter({ hasText: "nodes" }), "Default");
      await seeCount(rows(page), 1);
      await link(menu(page), "Settings").click();
      await page.getByText(/How to get .*Mesos/).click();
      await see(card(page, "Cluster types"), "pleiad image build mesos --source mesos=FILE");
      await act(card(page, "Cluster types"), "Disable");
      await see(card(page, "Cluster types"), "Disabled");
      await visit(page, "/images", "nodes");
      await button(page, "Use for new clusters").click();
      await see(details, "New clusters");

      await visit(page, "/hosts", "rack-1");
      await button(page, "Check").click();
      await button(dialog, "Run a trial node").click();
      await see(dialog, /nothing left of the trial/);
      await checkAccessibility(page, "dialog");
      await button(dialog, "Close").click();

      await visit(page, "/subnets", "renamed");
      await remove(page, "renamed");
      await visit(page, "/hosts", "rack-1");
      await remove(page, "rack-1");
    },
  },
  {
    name: "an administrator changes the settings, and pauses and resumes Pleiad",
    empty: true,
    async run(page, lab) {
      await createAdministrator(page, planFor(lab));
      await page.keyboard.press("Control+k");
      await page.keyboard.type("proxy");
      await page.getByRole("option", { name: "Settings" }).click();
      async function change(setting: string, fields: Record<string, string | boolean>, result: string) {
        await act(card(page, setting), "Change", fields);
        await see(card(page, setting), result);
      }
      await change("CPU overcommitment", { Virtual: "8" }, "8 virtual CPUs");
      await change("CPU overcommitment", { Virtual: "" }, "4 virtual CPUs");
      await change("Address limit of new tenants", { Limit: "25 %" }, "25% of each shared subnet");
      await change("Owners of new clusters", { "The creator": false }, "Creators get no further role");
      await change(
        "Proxy",
        { HTTPS: "http://proxy.example:3128", "No proxy": ".example a.test" },
        ".example, a.test",
      );
      await change("Proxy", { HTTPS: "", "No proxy": "" }, "None");
      await change(
        "Registry mirrors",
        { Registry: "docker.io https://a.example https://b.example\n\n" },
        "https://a.example, https://b.example",
      );

      await change(
        "DNS and time",
        { Zones: "Corp.Example 10.0.0.2\ncorp.example=10.0.0.3", NTP: "time.example" },
        "corp.example 10.0.0.2 10.0.0.3",
      );
      await change("DNS and time", { Zones: "", NTP: "" }, "None");
      const passwords = "Passwords of registries and proxies";
      await change(passwords, { "User and host": "ci@127.0.0.1:1", Password: "hunter2" }, "ci@127.0.0.1:1");
      await change(passwords, { "Remove ci": true }, "None");

      const { ca } = (await (await page.request.get("/v1/host-credentials")).json()) as { ca: string };
      const dialog = page.getByRole("dialog");
      await button(card(page, "Trusted CAs"), "Change").click();
      await dialog.getByLabel("Add certificates").setInputFiles({
        name: "ca.cer",
        mimeType: "application/pkix-cert",
        buffer: new X509Certificate(ca).raw,
      });
      await page.waitForFunction(() => document.querySelector("textarea")?.value.includes("BEGIN"));
      await checkAccessibility(page, "dialog");
      await button(dialog, "Save").click();
      await see(card(page, "Trusted CAs"), "1 certificate");

      await act(page, "Pause");
      await seeState(page, "Paused");
      await link(menu(page), "Overview").click();
      await link(page, "Open the settings to resume").click();
      await button(page, "Resume").click();
      await seeState(page, "Ready");
    },
  },
  {
    name: "an auditor sees users, settings and hosts, but is offered no changes",
    as: "auditor",
    async run(page) {
      const changes = page
        .getByRole("main")
        .getByRole("button", { name: /^(Create|Change|Grant|Revoke|Actions|Pause|Disable|Add|Upload)\b/ });
      for (const [path, text] of [
        ["/users", "otto"],
        ["/settings", "kubernetes-v1.37.0"],
        ["/hosts", "north-1"],
        ["/images", "debian-12"],
        ["/subnets", "100.72.0.0"],
      ] as const) {
        await page.goto(path);
        await see(page.getByRole("main"), text);
        assert.deepEqual(await changes.allInnerTexts(), [], path);
      }
      for (const path of ["/setup", "/hosts/new"]) {
        await page.goto(path);
        await title(page, "Not found").waitFor();
      }
    },
  },
  {
    name: "an administrator rolls an image out to a cluster",
    as: "administrator",
    async run(page) {
      await createCluster(page, "canary");
      await visit(page, "/images", "kubernetes-v1.37.1");
      await act(page, "Roll out", { Clusters: "canary", "Upgrades at once": "2" });
      await seeState(page, "Completed");
      await visit(page, "/clusters", "canary");
      await see(card(page, "Details"), "Kubernetes v1.37.1");
      await remove(page, "canary");
    },
  },
  {
    name: "an owner shares an image of a project with another user",
    as: "owner",
    async run(page, lab) {
      await page.goto("/vms");
      await act(page, "Create VM", { Name: "golden", Project: "acme / web", Start: false });
      await seeState(page, "Stopped");
      await button(page, "Start").waitFor();
      await page.request.post(`/v1${new URL(page.url()).pathname}/create_image`, {
        data: { name: "golden", replicationType: "ON_DEMAND" },
        failOnStatusCode: true,
      });
      await visit(page, "/images", "golden");
      await seeState(page, "Ready");
      await act(page, "Grant role", { User: "nora", Role: "Viewer" });

      const other = await lab.open("stranger");
      await other.goto("/images");
      await link(other, "golden").waitFor();
      await remove(page, "golden");
      await seeGone(link(other, "golden"));
      await other.close();
      await visit(page, "/vms", "golden");
      await remove(page, "golden");
    },
  },
] satisfies Scenario[];
