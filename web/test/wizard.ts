// The steps from a setup link to a kubeconfig, for the scenarios and for real servers.
import type { Locator, Page } from "playwright-core";
import { button, card, fill, see, title } from "./steps";

type Fields = Record<string, string | boolean>;

/** A Plan has what a user enters. Fields are named by the start of their labels. */
export interface Plan {
  link: string;
  username: string;
  password: string;
  /** The fields before the check, such as Address. */
  host: Fields;
  /** The fields after the check: the name, and the host's settings. */
  hostSettings?: Fields;
  /** Changes to the proposed subnet. */
  subnet?: Fields;
  imageFile: string;
  tenant?: Fields;
  cluster?: Fields;
}

/** Stop is called whenever a page is complete, to check it or to take its picture. */
export type Stop = (name: string) => Promise<unknown>;

const noStop: Stop = () => Promise.resolve();

/** arrive waits for an element, and fails at once if the page shows an error instead. */
async function arrive(target: Locator) {
  const alert = target.page().getByRole("alert");
  await target.or(alert).first().waitFor();
  if (!(await target.first().isVisible())) throw new Error((await alert.allInnerTexts()).join("\n"));
}

export async function createAdministrator(
  page: Page,
  plan: Pick<Plan, "link" | "username" | "password">,
  stop = noStop,
) {
  await page.goto(plan.link);
  await arrive(button(page, "Create and sign in"));
  await page.reload(); // The address no longer has the token.
  await arrive(button(page, "Create and sign in"));
  await fill(page, { Username: plan.username, Password: plan.password, Repeat: plan.password });
  await stop("First administrator");
  await button(page, "Create and sign in").click();
  await arrive(title(page, "Setup"));
}

/** addHost confirms any fingerprint, so it is only for hosts that the test has started. */
export async function addHost(page: Page, plan: Pick<Plan, "host" | "hostSettings">, stop = noStop) {
  const main = page.getByRole("main");
  await arrive(button(main, "Check host"));
  await fill(main, plan.host);
  await button(main, "Check host").click();
  const trust = button(main, "Trust this host");
  const checked = main.getByLabel("Name", { exact: true });
  await arrive(trust.or(checked));
  if (await trust.isVisible()) {
    await stop("Setup certificate");
    await trust.click();
    await arrive(checked);
  }
  const submit = main.locator("[type=submit]:not([aria-busy=true])");
  for (const [label, value] of Object.entries(plan.hostSettings ?? {})) {
    await fill(main, { [label]: value });
    await arrive(submit); // A choice starts another check.
  }
  if ((await submit.innerText()) !== "Add host") throw new Error(await main.locator("form").innerText());
  await stop("Setup host");
  await submit.click();
}

async function submitStep(page: Page, step: string, fields: Fields = {}, stop: () => Promise<unknown>) {
  const form = card(page, step);
  await arrive(form.getByRole("textbox").first());
  await fill(form, fields);
  await stop();
  await form.locator("[type=submit]").click();
}

export function createSubnet(page: Page, plan: Pick<Plan, "subnet">, stop = noStop) {
  return submitStep(page, "Create a subnet", plan.subnet, () => stop("Setup subnet"));
}

export function uploadImage(page: Page, plan: Pick<Plan, "imageFile">, stop = noStop) {
  return submitStep(page, "Upload a node image", {}, async () => {
    await page.getByLabel("File").setInputFiles(plan.imageFile);
    await stop("Setup image");
  });
}

export function createTenant(page: Page, plan: Pick<Plan, "tenant">, stop = noStop) {
  return submitStep(page, "Create a tenant", plan.tenant, () => stop("Setup tenant"));
}

export async function createFirstCluster(page: Page, plan: Pick<Plan, "cluster">, stop = noStop) {
  await submitStep(page, "Create a cluster", plan.cluster, async () => {
    const verdict = card(page, "Create a cluster").getByRole("status").locator(".notice");
    await verdict.first().waitFor();
    await stop("Setup cluster");
  });
  await arrive(button(page, "Download kubeconfig"));
  await see(page, "kubectl get nodes");
  await stop("Setup done");
}

export async function downloadKubeconfig(page: Page) {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    button(page, "Download kubeconfig").click(),
  ]);
  return download;
}

/** setUp goes the whole way, and ends on the page that offers the kubeconfig. */
export async function setUp(page: Page, plan: Plan, stop = noStop) {
  for (const step of [
    createAdministrator,
    addHost,
    createSubnet,
    uploadImage,
    createTenant,
    createFirstCluster,
  ])
    await step(page, plan, stop);
}
