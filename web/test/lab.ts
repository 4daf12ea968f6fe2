// A real server with simulated hosts (see test/webserver), and a real Chromium.
import { execSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { chromium, type BrowserContextOptions } from "playwright-core";
import type { Plan } from "./wizard";

export const users = {
  administrator: "grace",
  operator: "otto",
  auditor: "audrey",
  owner: "olivia",
  contributor: "carl",
  viewer: "vera",
  stranger: "nora",
};
export type Role = keyof typeof users;

export const wide = { width: 1440, height: 900 };
export const narrow = { width: 360, height: 740 };

export type Lab = Awaited<ReturnType<typeof startLab>>;

export async function startLab(...flags: string[]) {
  const server = await startServer(flags);
  const browser = await startBrowser().catch(async (error) => {
    await server.stop();
    throw error;
  });
  return {
    ...server,
    stop: () => Promise.all([browser.close(), server.stop()]),

    /** open returns an empty tab with its own cookies, signed in if a role is given. */
    async open(role?: Role, options?: BrowserContextOptions) {
      const page = await browser.newPage({
        baseURL: server.url,
        ignoreHTTPSErrors: true,
        reducedMotion: "reduce",
        viewport: wide,
        ...options,
      });
      page.setDefaultTimeout(Number(process.env.PLEIAD_WEB_TIMEOUT ?? 60_000));
      if (role)
        await page.request.post("/v1/session", {
          data: { username: users[role], password: server.password },
          failOnStatusCode: true,
        });
      return page;
    },
  };
}

interface Greeting {
  url: string;
  password: string;
  oidc: { provider: string };
  /** Only an empty installation has one. */
  setupLink: string;
  imageFile: string;
  host: { address: string; username: string; password: string };
}

async function startServer(flags: string[]) {
  const program = process.env.PLEIAD_WEBSERVER ?? "../bin/webserver";
  const child = spawn(program, ["-page", "dist", ...flags], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  process.on("exit", () => child.kill());
  async function stop() {
    child.kill();
    await exited;
  }
  for await (const line of createInterface(child.stdout)) return { ...(JSON.parse(line) as Greeting), stop };
  throw new Error(`${program} exited before it printed its address`);
}

/** startBrowser starts a Chromium that can reach only the given host. */
export async function startBrowser(host = "127.0.0.1") {
  // The headless shell has no browser window, which saves a quarter of the CPU time.
  const find = "command -v chromium-headless-shell || command -v chromium";
  return chromium.launch({
    executablePath: process.env.CHROMIUM ?? execSync(find).toString().trim(),
    args: [
      "--ignore-certificate-errors",
      "--disable-gpu",
      "--disable-lcd-text",
      "--font-render-hinting=none",
      // The browser must not contact anything but the lab.
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-quic",
      "--disable-sync",
      "--no-first-run",
      "--no-proxy-server",
      `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${host}`,
    ],
  });
}

/** planFor returns what a user enters to set up an empty lab. */
export function planFor({ setupLink, password, host, imageFile }: Lab): Plan {
  return {
    link: setupLink,
    username: users.administrator,
    password,
    host: { Address: host.address, Username: host.username, Password: host.password },
    hostSettings: { Name: "rack-1", Pool: "fast" },
    imageFile,
  };
}
