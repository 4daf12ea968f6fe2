import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Lab, Role } from "./lab";

export interface Scenario {
  name: string;
  /** The role of the user who is signed in at the start, if any. */
  as?: Role;
  /** Whether it needs a new, empty installation of its own. */
  empty?: boolean;
  /** The flags of test/webserver, if it needs another installation of its own. */
  flags?: string[];
  run(page: Page, lab: Lab): Promise<void>;
}

/**
 * play runs a scenario. It also fails if the page throws an error or violates its
 * Content-Security-Policy, which forbids all requests to other servers.
 */
export async function play({ name, as, run }: Scenario, lab: Lab) {
  const page = await lab.open(as);
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
  page.on(
    "console",
    (message) => /Content.Security.Policy/.test(message.text()) && errors.push(message.text()),
  );
  const failedRequests: string[] = [];
  page.on("requestfailed", (request) =>
    failedRequests.push(`${request.url()}: ${request.failure()?.errorText}`),
  );
  try {
    await run(page, lab);
    assert.deepEqual(errors, []);
  } catch (error) {
    console.error(
      `"${name}" failed at ${page.url()}`,
      { errors, failedRequests },
      await page.locator("body").ariaSnapshot(),
    );
    throw error;
  } finally {
    await page.close();
  }
}
