import assert from "node:assert/strict";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  card,
  checkEveryLook,
  createCluster,
  fill,
  link,
  remove,
  rows,
  see,
  seeGone,
  seeState,
  tabs,
} from "../steps";

export default [
  {
    name: "an owner looks into a node and its pods, restarts it and replaces it",
    as: "owner",
    async run(page, lab) {
      await createCluster(page, "sore");
      const clusterPage = page.url();
      const onWorker = async (action: string) => {
        await page.goto(clusterPage);
        await button(page, "Actions for sore-worker-0").click();
        await button(page.getByRole("dialog"), action).click();
      };

      await onWorker("Logs");
      await see(page, "sore-worker-0 journal[1]: started with password=[secret]");
      await fill(page, { Service: "kubelet" });
      await see(page, "sore-worker-0 kubelet[1]");
      await checkEveryLook(page, "a node's log");

      const viewer = await lab.open("viewer");
      await viewer.goto(page.url());
      await see(viewer, "sore-worker-0 kubelet[1]");
      await seeGone(link(tabs(viewer), "Shell"));
      await seeGone(button(viewer, "Restart"));
      await viewer.close();

      await onWorker("Shell");
      await see(page, "Connected to a root shell");
      await page.keyboard.type("uptime");
      await see(page.locator(".xterm-rows"), "root@sore-worker-0:~# uptime");

      await page.goto(clusterPage);
      const saved = page.waitForEvent("download");
      await button(page, "Download support bundle").click();
      assert.match((await saved).suggestedFilename(), /^sore-support-[\d-]+\.tar\.gz$/);
      assert.equal(await (await saved).failure(), null);

      await link(tabs(page), "Workloads").click();
      await see(rows(card(page, "Workloads")).first(), "1 of 2");
      await see(card(page, "Warning events"), "Back-off restarting failed container");
      await see(rows(card(page, "Pods")).first(), "CrashLoopBackOff");
      await checkEveryLook(page, "workloads");
      await link(page, "shop-1").click();
      await see(page, "cannot reach postgres://shop:[secret]@db");
      await checkEveryLook(page, "a pod's log");

      await onWorker("Restart");
      await button(page.getByRole("dialog"), "Restart").click();
      await see(page, "Restart node");
      await act(page, "Cancel task");

      await onWorker("Replace");
      await button(page.getByRole("dialog"), "Replace").click();
      await seeGone(link(page, "sore-worker-0"));
      await seeState(page, "Ready");
      await remove(page, "sore");
    },
  },
] satisfies Scenario[];
