// Takes screenshots of every page, light and dark, wide and narrow, and copies a few to the docs.
import { copyFile, mkdir } from "node:fs/promises";
import { narrow, planFor, startLab, wide } from "./lab";
import { createCluster, settle, tour } from "./steps";
import { setUp } from "./wizard";

const dir = ".cache/screenshots";
const published = {
  "overview-light-wide": "overview",
  "create-cluster-light-wide": "create",
  "new-cluster-dark-wide": "cluster",
  "hosts-dark-wide": "hosts",
  "setup-subnet-light-wide": "setup",
};

let lab = await startLab("-empty", "-page", ".cache/development");
let page = await lab.open();

async function shoot(name: string) {
  await settle(page);
  await page.mouse.move(0, 0);
  for (const [width, viewport] of Object.entries({ narrow, wide })) {
    await page.setViewportSize(viewport);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.waitForFunction((want) => document.documentElement.style.colorScheme === want, colorScheme);
      await page.screenshot({
        path: `${dir}/${name.toLowerCase().replaceAll(" ", "-")}-${colorScheme}-${width}.png`,
      });
    }
  }
}

await page.goto("/");
await shoot("New server");
await setUp(page, planFor(lab), shoot);
await lab.stop();

lab = await startLab("-demo", "-step", "200ms", "-page", ".cache/development");
page = await lab.open();
await page.goto("/");
await shoot("Sign in");

page = await lab.open("administrator");
await tour(page, shoot);
await page.goto("/styleguide");
await shoot("Style guide");

page = await lab.open("contributor");
await createCluster(page, "checkout");
await shoot("New cluster");
await createCluster(page, "fail-demo", "Failed");
await shoot("Failed cluster");
await page.keyboard.press("Control+k");
await shoot("Palette");
await lab.stop();

await mkdir("../docs/screenshots", { recursive: true });
for (const [from, to] of Object.entries(published))
  await copyFile(`${dir}/${from}.png`, `../docs/screenshots/${to}.png`);
console.log(`screenshots are in web/${dir}`);
