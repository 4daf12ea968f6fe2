import { answer, api, ApiError, on } from "./client";
import type { Task } from "./store";

const longestWait = 2000;

export const failureOf = (task?: Task) => task?.steps.flatMap((step) => step.errors ?? [])[0];

/** completed waits for the end of a task, and throws its error if it fails. */
export async function completed(task: Task): Promise<Task> {
  for (let wait = 100; task.state !== "COMPLETED"; wait = Math.min(2 * wait, longestWait)) {
    if (task.state === "ERROR") throw new ApiError(failureOf(task) ?? { message: task.operation });
    await new Promise((resolve) => setTimeout(resolve, wait));
    task = await answer(api.GET("/v1/tasks/{id}", on(task)));
  }
  return task;
}
