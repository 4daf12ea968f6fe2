import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { planFor } from "../lab";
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
  see,
  seeGone,
  seeState,
  title,
} from "../steps";
import { addHost, createAdministrator, downloadKubeconfig, setUp } from "../wizard";

export default [
  {
    name: "the setup link leads to a first cluster and its kubeconfig",
    empty: true,
    async run(page, lab) {
      await setUp(page, planFor(lab), (name) => checkEveryLook(page, name));
      await see(page, "first is ready");
      await see(card(page, "Last step: save the key and a backup"), "seal.key");
      await see(card(page, "Connect"), "pleiad cluster kubeconfig --merge");
      const download = await downloadKubeconfig(page);
      assert.match(await readFile(await download.path(), "utf8"), /server"?: "?https:/);

      await link(page, "Open the cluster").click();
      await seeState(page, "Ready");
      await seeGone(link(menu(page), "Setup"));
      await link(menu(page), "Overview").click();
      await see(card(page, "Quota of main / main"), "4 of 128"); // 32 CPUs, overcommitted

      await link(menu(page), "Flavors").click();
      await actOnRow(page, "default-disk", "Delete", { Type: "default-disk" });
      await link(menu(page), "Disks").click();
      await button(page, "Create disk").click();
      await see(page, "There is no flavor of the type “Persistent disk” yet");
      await act(page.getByRole("dialog"), "Create flavor", { Name: "fast" });
      await see(card(page, "Details"), "Persistent disk");
    },
  },
  {
    name: "a new server says how to get in, explains bad links, and resumes the setup",
    empty: true,
    async run(page, lab) {
      const plan = planFor(lab);
      await page.goto("/");
      await see(page, "This server has no administrator yet");
      await checkEveryLook(page, "Sign in");

      await page.goto("/setup#not-the-token");
      await title(page, "This setup link does not work").waitFor();
      await see(page.getByRole("alert"), "pleiad setup link");
      await checkAccessibility(page);

      await page.goto(plan.link);
      await fill(page, { Username: "admin", Password: plan.password, Repeat: "something else" });
      assert.equal(new URL(page.url()).hash, "");
      await see(page, "The passwords differ");
      await fill(page, { Repeat: plan.password });
      await button(page, "Create and sign in").click();
      await see(page.getByRole("alert"), "admin");

      await createAdministrator(page, plan);
      await link(menu(page), "Clusters").click();
      await see(page.getByRole("main"), /host/);
      await link(page, "Continue the setup").click();
      await addHost(page, plan);
      await card(page, "Create a subnet").waitFor();

      await page.goto("/");
      await see(card(page, "Set up Pleiad"), "Upload a node image");
      await checkAccessibility(page);
      await link(page, "Continue the setup").click();
      await card(page, "Create a subnet").waitFor();

      const latecomer = await lab.open();
      await latecomer.goto(plan.link);
      await see(latecomer.getByRole("alert"), /used|already/);
      await button(latecomer, "Sign in").click();
      await latecomer.getByLabel("Username").waitFor();
      await latecomer.close();
    },
  },
] satisfies Scenario[];
