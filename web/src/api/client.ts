// The client of the REST API. Its paths, bodies and answers are typed by schema.d.ts, which the
// build generates from the server's OpenAPI document.
import createClient from "openapi-fetch";
import { t } from "../text";
import type { components, paths } from "./schema";

export type Schema = components["schemas"];

/** A Problem is an error as the API reports it. */
export type Problem = Partial<Schema["Error"]> & { message: string };

class ApiError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.message);
  }
}

export function problemOf(error: unknown): Problem {
  return error instanceof ApiError ? error.problem : { message: String(error) };
}

const deadline = 30_000;

/** The methods of api throw an error if the request fails. */
export const api = createClient<paths>({
  async fetch(request) {
    const send = () => fetch(request, { signal: AbortSignal.timeout(deadline) }).catch(() => undefined);
    let response = await send();
    // Browsers abort requests when the network changes. Only reads are safe to repeat.
    if (request.method === "GET") response ??= await send();
    if (response?.ok) return response;
    throw new ApiError((await response?.json().catch(() => undefined)) ?? t.unreachable);
  },
});

/** answer returns the body of a request's response. */
export async function answer<T>(request: Promise<{ data?: T }>): Promise<T> {
  return (await request).data as T;
}

/** on fills in the {id} of a path. */
export const on = ({ id }: { id: string }) => ({ params: { path: { id } } });

/** nextPage returns the query for the next page of a list, if it has one. */
export function nextPage(list: { nextPageLink?: string }) {
  const pageLink = new URL(list.nextPageLink ?? "/", location.origin).searchParams.get("pageLink");
  return pageLink ? { pageLink } : undefined;
}
