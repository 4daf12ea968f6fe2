import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { users } from "../lab";
import type { Scenario } from "../scenario";
import {
  act,
  button,
  checkAccessibility,
  fill,
  link,
  menu,
  remove,
  rows,
  see,
  seeGone,
  settle,
  tabs,
  title,
  visit,
} from "../steps";

export default [
  {
    name: "a user signs in with a password, arrives at the deep link, and signs out",
    async run(page, lab) {
      await page.goto("/disks");
      await fill(page, { Username: users.owner, Password: "not the password" });
      await button(page, "Sign in").click();
      await page.getByRole("alert").waitFor();
      await checkAccessibility(page);

      await fill(page, { Password: lab.password });
      await button(page, "Sign in").click();
      await title(page, "Disks").waitFor();
      const [cookie] = await page.context().cookies();
      assert.deepEqual([cookie?.httpOnly, cookie?.secure, cookie?.sameSite === "None"], [true, true, false]);

      await button(page, "Sign out").click();
      await title(page, "Sign in").waitFor();
      await page.context().addCookies([cookie!]);
      assert.equal((await page.request.get("/v1/session")).status(), 401);
    },
  },
  {
    name: "a user signs in through an identity provider",
    async run(page, { oidc }) {
      await page.goto("/images");
      await button(page, `Continue with ${oidc.provider}`).click();
      await title(page, "Images").waitFor();
      await see(page.getByRole("banner"), `${oidc.provider}:`);
    },
  },
  {
    name: "a session that ends elsewhere leads back to the sign-in page",
    as: "viewer",
    async run(page) {
      await page.goto("/");
      await settle(page);
      await page.request.delete("/v1/session");
      await title(page, "Sign in").waitFor();
    },
  },
  {
    name: "a viewer is offered no changes, and the API refuses them too",
    as: "viewer",
    async run(page) {
      await page.goto("/clusters");
      await rows(page).first().waitFor();
      assert.equal(
        await button(page, "Create cluster")
          .or(link(menu(page), "Hosts"))
          .or(page.getByText("globex"))
          .count(),
        0,
      );

      await rows(page).getByRole("link").first().click();
      await tabs(page).waitFor();
      assert.deepEqual(await page.locator(".page > header button").allInnerTexts(), [
        "Download kubeconfig",
        "Show as file",
      ]);
      assert.equal(
        await page.evaluate(
          async () => (await fetch(`/v1${location.pathname}`, { method: "DELETE" })).status,
        ),
        403,
      );

      await page.goto("/hosts");
      await title(page, "Not found").waitFor();
      await checkAccessibility(page);
    },
  },
  {
    name: "a project appears and disappears with the user's role",
    as: "stranger",
    async run(page, lab) {
      await page.goto("/");
      await see(page, "You are not in any project yet");

      const owner = await lab.open("owner");
      await visit(owner, "/projects", "sandbox");
      await link(tabs(owner), "Access").click();
      await act(owner, "Grant role", { User: users.stranger, Role: "Contributor" });
      await see(page, "Quota of acme / sandbox");
      await button(page, "Create cluster").waitFor();

      await act(owner, `Revoke the contributor role of ${users.stranger}`);
      await see(page, "You are not in any project yet");
      await owner.close();
    },
  },
  {
    name: "the page shows a lost connection, and then catches up",
    as: "operator",
    async run(page, lab) {
      const other = await lab.open("operator");
      await other.goto("/flavors");
      await act(other, "Create flavor", { Name: "before-outage" });

      const proxy = await startProxy(lab.url);
      await page.goto(`${proxy.url}/flavors`);
      await link(page, "before-outage").waitFor();
      proxy.cut();
      await see(page, "Connection lost");
      await checkAccessibility(page);

      await remove(other, "before-outage");
      await button(other, "Back to the list").click();
      await act(other, "Create flavor", { Name: "during-outage" });
      await other.close();
      assert.deepEqual(await page.getByRole("link", { name: "-outage" }).allInnerTexts(), ["before-outage"]);

      proxy.restore();
      await link(page, "during-outage").waitFor();
      await seeGone(link(page, "before-outage"));
      await seeGone(page.getByText("Connection lost"));
    },
  },
  {
    name: "the browser runs no injected script, and the server accepts no forged request",
    async run(_, lab) {
      const page = await lab.open("administrator"); // The scenario's own page must have no violations.
      await page.goto("/");
      const ran = await page.evaluate(() => {
        document.body.append(
          Object.assign(document.createElement("script"), { text: "window.injected = true" }),
        );
        return "injected" in window;
      });
      assert.equal(ran, false);

      // Another port is another origin of the same site, so the browser does send the cookie.
      const attacker = "https://127.0.0.1:4444/";
      const body = `<form method="post" action="${lab.url}/v1/deployments/default/sync_hosts_config"><button>Go</button></form>`;
      await page.route(attacker, (route) => route.fulfill({ contentType: "text/html", body }));
      await page.goto(attacker);
      const [response] = await Promise.all([
        page.waitForResponse(/sync_hosts_config/),
        button(page, "Go").click(),
      ]);
      assert.equal(response.status(), 403);
      await page.close();
    },
  },
] satisfies Scenario[];

/** startProxy forwards TCP connections to the server, except while it is cut. */
async function startProxy(target: string) {
  const { hostname, port } = new URL(target);
  const sockets = new Set<Socket>();
  let working = true;
  const server = createServer((socket) => {
    sockets.add(socket);
    if (working) pipeline(socket, connect(Number(port), hostname), socket, () => sockets.delete(socket));
    else socket.destroy();
  });
  await once(server.listen(0, hostname).unref(), "listening");
  return {
    url: `https://${hostname}:${(server.address() as AddressInfo).port}`,
    restore: () => (working = true),
    cut() {
      working = false;
      sockets.forEach((socket) => socket.destroy());
    },
  };
}
