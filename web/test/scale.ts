// Measures the page as an administrator who sees 1,000 clusters and 10,000 VMs.
import type { Page } from "playwright-core";
import { startLab } from "./lab";

const clusters = process.argv[2] ?? "1000";
const runs = 3;
const lab = await startLab("-clusters", clusters);
const page = await lab.open("administrator");

// Content is data from the server. The frame around it does not count.
await page.addInitScript(() => {
  new MutationObserver((_, observer) => {
    if (!document.querySelector("td, dd, [role=meter]")) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => performance.mark("content")));
  }).observe(document, { childList: true, subtree: true });
});

for (const path of ["/", "/clusters/new", "/tasks"]) await reportLoad(path);
for (const path of ["/clusters", "/vms", "/hosts", "/projects", "/subnets"]) {
  await reportLoad(path);
  const first = await page.locator("td a, h3 a").first().getAttribute("href");
  await reportLoad(first!, `${path}/ID`);
}

await page.goto("/");
await page.getByRole("link", { name: /^VMs [\d,]+ / }).waitFor();
for (const name of ["Clusters", "VMs", "Hosts"]) {
  await page.getByRole("navigation").getByRole("link", { name }).click();
  const frames = await scroll(page);
  console.log(
    `scrolling ${name}: ${percentile(frames, 50)} ms a frame, 95th percentile ${percentile(frames, 95)} ms`,
  );
}
await lab.stop();

async function reportLoad(path: string, label = path) {
  const times = [];
  for (let i = 0; i < runs; i++) {
    await page.goto("about:blank");
    await page.goto(path);
    const mark = await page.waitForFunction(() => performance.getEntriesByName("content")[0]?.startTime);
    times.push(Number(await mark.jsonValue()));
  }
  console.log(`first content of ${label}: ${percentile(times, 50)} ms`);
}

/** scroll moves down the page, and returns how long each frame took. */
function scroll(page: Page) {
  return page.evaluate(async () => {
    const frames = [];
    let last = await new Promise(requestAnimationFrame);
    while (frames.length < 120) {
      scrollBy(0, 60);
      const now = await new Promise(requestAnimationFrame);
      frames.push(now - last);
      last = now;
    }
    return frames;
  });
}

function percentile(values: number[], p: number) {
  return values.sort((a, b) => a - b)[Math.floor((values.length * p) / 100)]?.toFixed(0);
}
