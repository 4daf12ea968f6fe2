// The upload of an image. It belongs to no page, so that it continues while the user navigates.
import { signal } from "@preact/signals";
import { t } from "../text";
import { ApiError, problemOf, type Problem } from "./client";
import type { Task } from "./store";
import { completed } from "./tasks";

interface Upload {
  name: string;
  sent: number;
  size: number;
  cancel: () => void;
}

export const upload = signal<Upload | undefined>(undefined);
export const uploadProblem = signal<Problem | undefined>(undefined);
/** uploadWarnings say which image new clusters use after the last upload. */
export const uploadWarnings = signal<Problem[]>([]);

const warnOnLeaving = (event: Event) => event.preventDefault();

/** uploadImage reports whether the image was stored. A failure is in uploadProblem. */
export async function uploadImage(file: File, name: string): Promise<boolean> {
  uploadProblem.value = undefined;
  uploadWarnings.value = [];
  addEventListener("beforeunload", warnOnLeaving);
  try {
    const task = await send(file, name);
    if (task) await completed(task);
    uploadWarnings.value = task?.steps?.flatMap((step) => step.warnings ?? []) ?? [];
    return Boolean(task);
  } catch (error) {
    uploadProblem.value = problemOf(error);
    return false;
  } finally {
    removeEventListener("beforeunload", warnOnLeaving);
    upload.value = undefined;
  }
}

/** send returns nothing if the user cancels. It does not use fetch, which reports no progress. */
function send(file: File, name: string) {
  const request = new XMLHttpRequest();
  const report = (sent: number) =>
    (upload.value = { name, sent, size: file.size, cancel: () => request.abort() });
  return new Promise<Task | undefined>((resolve, reject) => {
    const fail = (problem?: Problem | null) => reject(new ApiError(problem ?? t.image.interrupted));
    request.upload.onprogress = ({ loaded }) => report(Math.min(loaded, file.size));
    request.onabort = () => resolve(undefined);
    request.onerror = () => fail();
    request.onload = () =>
      request.status === 201 ? resolve(request.response as Task) : fail(request.response as Problem | null);

    const body = new FormData();
    body.append("file", file, name);
    request.responseType = "json";
    request.open("POST", "/v1/images");
    request.send(body);
    report(0);
  });
}
