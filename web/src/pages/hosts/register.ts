import { answer, api, on, theDeployment, type Schema } from "../../api/client";
import { completed } from "../../api/tasks";

/** register removes a host whose registration fails, so that the user can correct the form and try again. */
export async function register(body: Schema["HostCreateSpec"]): Promise<string> {
  const task = await answer(api.POST("/v1/deployments/{id}/hosts", { ...theDeployment, body }));
  try {
    await completed(task);
  } catch (error) {
    const { state } = await answer(api.GET("/v1/hosts/{id}", on(task.entity)));
    if (state === "ERROR") await api.DELETE("/v1/hosts/{id}", on(task.entity));
    throw error;
  }
  return task.entity.id;
}
