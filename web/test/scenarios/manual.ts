import assert from "node:assert/strict";
import type { Locator } from "playwright-core";
import { narrow } from "../lab";
import type { Scenario } from "../scenario";
import { button, checkAccessibility, fill, link, menu, title } from "../steps";

async function opensInNewTab(from: Locator, heading: string) {
  const [tab] = await Promise.all([from.page().waitForEvent("popup"), from.click()]);
  await title(tab, heading).waitFor();
  await tab.close();
}

export default [
  {
    name: "anyone can search the manual, also on a phone",
    async run(page) {
      await page.goto("/");
      await opensInNewTab(link(page, "Read the manual"), "The manual");
      await page.goto("/manual");
      await page.getByRole("searchbox").fill("valkey");
      await button(page, "Search").click();
      await title(page, "Search").waitFor();
      await checkAccessibility(page);

      await page.evaluate(() => localStorage.setItem("theme", "dark"));
      await page.setViewportSize(narrow);
      await link(page.getByRole("main"), "Valkey (Redis)").click();
      await title(page, "Valkey (Redis)").waitFor();
      await checkAccessibility(page);
      const look = await page.evaluate(() => [
        document.documentElement.style.colorScheme,
        document.documentElement.scrollWidth,
      ]);
      assert.deepEqual(look, ["dark", narrow.width]);
    },
  },
  {
    name: "the sidebar, a type's form and a refusal link to the manual",
    as: "contributor",
    async run(page) {
      await page.goto("/clusters/new");
      await opensInNewTab(link(menu(page), "Manual"), "The manual");
      await fill(page, { Type: "Message queue" });
      assert.equal(await link(page, "Read the manual").getAttribute("href"), "/manual/types/QUEUE");
      await opensInNewTab(link(page, "Read the manual"), "Clusters");

      const json = {
        code: "InvalidEntity",
        message: "refused",
        action: "see /manual/hosts/images on the server",
      };
      await page.route("**/v1/projects/*/clusters", (route) => route.fulfill({ status: 400, json }));
      await button(page, "Create cluster").click();
      await opensInNewTab(link(page.getByRole("alert"), "the manual"), "Images");
    },
  },
] satisfies Scenario[];
