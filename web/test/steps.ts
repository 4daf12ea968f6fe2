// What users do and see. Elements are found by role and name, as screen readers find them.
import axe from "axe-core";
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { narrow, wide } from "./lab";

type Scope = Page | Locator;

export const button = (scope: Scope, name: string) => scope.getByRole("button", { name, exact: true });
export const link = (scope: Scope, name: string) => scope.getByRole("link", { name, exact: true });
export const card = (scope: Scope, name: string) => scope.getByRole("region", { name, exact: true });
export const title = (page: Page, name: string) => page.getByRole("heading", { level: 1, name, exact: true });
export const rows = (scope: Scope) => scope.locator("tbody").getByRole("row");
export const menu = (page: Page) => page.getByRole("navigation", { name: "Main" });
export const tabs = (page: Page) => page.getByRole("navigation", { name: "Parts of this page" });

export const see = (scope: Scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
export const seeState = (page: Page, state: string) =>
  see(page.getByRole("status", { name: "State" }), state);
export const seeGone = (locator: Locator) => locator.waitFor({ state: "detached" });

export async function seeCount(locator: Locator, count: number) {
  await locator.nth(count - 1).waitFor();
  await seeGone(locator.nth(count));
}

/** settle waits until the page has loaded all its parts. */
export async function settle(page: Page) {
  await page.waitForFunction(
    () => document.querySelector("h1") && !document.querySelector("[aria-busy=true]"),
  );
}

/** visit opens an object from the list at the given path. */
export async function visit(page: Page, path: string, name: string) {
  await page.goto(`${path}?q=${name}`);
  await link(page.getByRole("main"), name).first().click();
}

/** fill sets fields by their labels. It chooses the first option that contains the value. */
export async function fill(scope: Scope, fields: Record<string, string | boolean>) {
  for (const [label, value] of Object.entries(fields)) {
    const field = scope.getByLabel(new RegExp(`^${label}`)).and(scope.locator("input, select, textarea"));
    if (typeof value === "boolean") await field.setChecked(value);
    else if (await field.evaluate((element) => element.tagName !== "SELECT")) await field.fill(value);
    else
      await field.selectOption(
        await field
          .locator("option", { hasText: value })
          .first()
          .evaluate((option: HTMLOptionElement) => option.value),
      );
  }
}

/** act presses a button, completes the dialog that opens, and fails if the server refuses. */
export async function act(scope: Scope, name: string, fields: Record<string, string | boolean> = {}) {
  const page = "page" in scope ? scope.page() : scope;
  await button(scope, name).press("Enter"); // A click could miss if an update moves the button.
  const dialog = page.getByRole("dialog");
  await dialog.waitFor();
  await fill(dialog, fields);
  await checkAccessibility(page, "dialog");
  await dialog.locator("[type=submit]").click();
  await seeGone(dialog.filter({ hasNot: page.getByRole("alert") }));
  assert.deepEqual(await dialog.getByRole("alert").allInnerTexts(), []);
}

export async function remove(page: Page, name: string) {
  await act(page, "Delete", { Type: name });
  await see(page, `${name} has been deleted`);
}

export async function createCluster(page: Page, name: string, state = "Ready") {
  await page.goto("/clusters/new");
  await fill(page, { Name: name, Project: "acme / web" });
  await button(page, "Create cluster").click();
  await seeState(page, state);
}

/** checkAccessibility runs axe's rules for WCAG 2.2 AA, and its best practices. */
export async function checkAccessibility(page: Page, selector = "html") {
  if (await page.evaluate(() => !("axe" in window))) await page.evaluate(axe.source);
  const violations = await page.evaluate(async (selector) => {
    const engine: typeof axe = Reflect.get(window, "axe");
    const result = await engine.run(selector, {
      rules: { "target-size": { enabled: true } },
      resultTypes: ["violations"],
      preload: false,
    });
    return result.violations.flatMap(({ id, nodes }) =>
      nodes
        // axe takes the two parts of a NameLink for two words, which its label is there to prevent.
        .filter((node) => id !== "label-content-name-mismatch" || !node.html.includes('class="name-start"'))
        .map((node) => `${id}: ${node.html}: ${node.failureSummary}`),
    );
  }, selector);
  assert.equal(violations.length, 0, `${page.url()} has violations:\n${violations.join("\n")}`);
}

/** checkEveryLook checks the accessibility wide and light, and then narrow and dark. */
export async function checkEveryLook(page: Page, name: string) {
  await checkAccessibility(page);
  await page.setViewportSize(narrow);
  await page.emulateMedia({ colorScheme: "dark" });
  await page
    .waitForFunction(() => {
      const { style, scrollWidth } = document.documentElement;
      return style.colorScheme === "dark" && scrollWidth <= innerWidth;
    })
    .catch(() => assert.fail(`${name} is wider than a phone, or not dark`));
  await checkAccessibility(page);
  await page.setViewportSize(wide);
  await page.emulateMedia({ colorScheme: "light" });
}

/** actOnRow is like act, for an action in the menu of a list's row. */
export async function actOnRow(
  page: Page,
  row: string,
  name: string,
  fields: Record<string, string | boolean> = {},
) {
  await button(page, `Actions for ${row}`).click();
  await act(page.getByRole("dialog"), name, fields);
}

/** tour stops at every section of the menu, at its first object, and at each of that object's tabs. */
export async function tour(page: Page, stop: (name: string) => Promise<unknown>) {
  async function stopAtTabs(name: string) {
    await settle(page);
    await stop(name);
    for (const tab of (await tabs(page).getByRole("link").allInnerTexts()).slice(1)) {
      await link(tabs(page), tab).click();
      await settle(page);
      await stop(`${name} ${tab}`);
    }
  }
  await page.goto("/clusters/new");
  await see(page, "There is room");
  await stop("Create cluster");
  for (const section of await menu(page).locator("a:not([target])").allInnerTexts()) {
    await link(menu(page), section).click();
    await stopAtTabs(section);
    if (["Overview", "Users", "Settings", "Account", "Recently deleted"].includes(section)) continue;
    await link(menu(page), section).click();
    await page.locator("td a, h3 a").first().click();
    await stopAtTabs(`${section} detail`);
  }
}
