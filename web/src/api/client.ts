// The client of the REST API. Its paths, bodies and answers are typed by schema.d.ts, which the
// build generates from the server's OpenAPI document.
import { signal } from "@preact/signals";
import createClient from "openapi-fetch";
import { t } from "../text";
import type { components, paths } from "./schema";

export type Schema = components["schemas"];

/** A Problem is an error as the API reports it. */
export type Problem = Partial<Schema["Error"]> & { message: string };

export class ApiError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.message);
  }
}

export function problemOf(error: unknown): Problem {
  return error instanceof ApiError ? error.problem : { message: String(error) };
}

const deadline = 30_000;

/** The server waits up to two minutes for a host, and its own error says more than ours. */
const hostDeadline = 150_000;
const waitsForHost = (request: Request) =>
  request.method !== "GET" && /\/host(s|-checks)\b/.test(request.url);

/** writes counts the requests that may have changed something. Objects outside the stream reload on it. */
export const writes = signal(0);

/** The methods of api throw an error if the request fails. */
export const api = createClient<paths>({
  headers: { Prefer: "handling=strict" },
  async fetch(request) {
    const limit = waitsForHost(request) ? hostDeadline : deadline;
    const send = () => fetch(request, { signal: AbortSignal.timeout(limit) }).catch(() => undefined);
    let response = await send();
    // Browsers abort requests when the network changes. Only reads are safe to repeat.
    if (request.method === "GET") response ??= await send();
    else if (!request.url.endsWith("/v1/previews")) writes.value++;
    if (response?.ok) return response;
    throw new ApiError((await response?.json().catch(() => undefined)) ?? t.unreachable);
  },
});

export type Api = typeof api;

/** answer returns the body of a request's response. */
export async function answer<T>(request: Promise<{ data?: T }>): Promise<T> {
  return (await request).data as T;
}

/** on fills in the {id} of a path. */
export const on = ({ id }: { id: string }) => ({ params: { path: { id } } });

/** theDeployment fills in the {id} of the installation's own routes. */
export const theDeployment = on({ id: "default" });

/** allPages returns the items of a whole list. get receives the query of each page after the first. */
export async function allPages<T>(
  get: (next?: { pageLink: string }) => Promise<{ data?: { items: T[]; nextPageLink?: string } }>,
): Promise<T[]> {
  let page = await answer(get());
  const all = page.items;
  for (let next = nextPage(page); next; next = nextPage(page)) {
    page = await answer(get(next));
    all.push(...page.items);
  }
  return all;
}

/** nextPage returns the query for the next page of a list, if it has one. */
export function nextPage(list: { nextPageLink?: string }) {
  const pageLink = new URL(list.nextPageLink ?? "/", location.origin).searchParams.get("pageLink");
  return pageLink ? { pageLink } : undefined;
}
