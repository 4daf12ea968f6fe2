// Measures the page as an administrator who sees 1,000 clusters and 10,000 VMs. An optional
// argument gives another number of clusters, or "demo" for a small installation.
import type { Page } from "playwright-core";
import { startLab } from "./lab";
import { link, menu } from "./steps";

const clusters = process.argv[2] ?? "1000";
const runs = 3;
const lab = await startLab(clusters === "demo" ? "-demo" : `-clusters=${clusters}`);
const page = await lab.open("administrator");

// Content is data from the server. The frame around it does not count.
await page.addInitScript(() => {
  new MutationObserver((_, observer) => {
    if (!document.querySelector("td, dd, option, [role=meter]")) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => performance.mark("content")));
  }).observe(document, { childList: true, subtree: true });
});

await page.goto("/");
await page.getByRole("link", { name: /^VMs [\d,]+ / }).waitFor();
console.log(`all objects: ${await page.evaluate(() => performance.now().toFixed(0))} ms`);
const paths = ["/", "/clusters/new", "/tasks"];
for (const name of ["Clusters", "VMs", "Hosts"]) {
  await link(menu(page), name).click();
  const frames = await scroll(page);
  console.log(
    `scrolling ${name}: ${percentile(frames, 50)} ms a frame, 95th percentile ${percentile(frames, 95)} ms`,
  );
  // The last object is the worst case, because the stream sends it last.
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await page.evaluate(() => new Promise(requestAnimationFrame));
  const last = await page.locator("td:first-child a, h3 a").last().getAttribute("href");
  paths.push(new URL(page.url()).pathname, last!);
}
for (const path of paths) await reportLoad(path);
await lab.stop();

async function reportLoad(path: string) {
  const times = [];
  for (let i = 0; i < runs; i++) {
    await page.goto("about:blank");
    await page.goto(path);
    const mark = await page.waitForFunction(() => performance.getEntriesByName("content")[0]?.startTime);
    times.push(Number(await mark.jsonValue()));
  }
  console.log(`first content of ${path}: ${percentile(times, 50)} ms`);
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
