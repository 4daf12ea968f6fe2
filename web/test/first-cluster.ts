// Sets up a real server in Chromium, from its setup link to the kubeconfig of a first cluster.
//
// Usage: npm run first-cluster -- PLAN.json DIRECTORY
//
// PLAN.json is a Plan (see wizard.ts). DIRECTORY gets the kubeconfig and a picture of each step.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { startBrowser, wide } from "./lab";
import { downloadKubeconfig, setUp, type Plan } from "./wizard";

const [planFile, dir] = process.argv.slice(2);
if (!planFile || !dir) throw new Error("usage: npm run first-cluster -- PLAN.json DIRECTORY");
const plan = JSON.parse(await readFile(planFile, "utf8")) as Plan;

const browser = await startBrowser(new URL(plan.link).hostname);
const page = await browser.newPage({ ignoreHTTPSErrors: true, reducedMotion: "reduce", viewport: wide });
page.setDefaultTimeout(10 * 60_000);

async function stop(name: string) {
  console.log(`${(performance.now() / 1000).toFixed(1)}s ${name}`);
  await page.screenshot({
    path: join(dir!, `${name.toLowerCase().replaceAll(" ", "-")}.png`),
    fullPage: true,
  });
}

try {
  await setUp(page, plan, stop);
  await (await downloadKubeconfig(page)).saveAs(join(dir, "kubeconfig"));
} catch (error) {
  await stop("Failure");
  throw error;
} finally {
  await browser.close();
}
