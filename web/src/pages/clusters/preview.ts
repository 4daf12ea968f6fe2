import { answer, api, type Schema } from "../../api/client";

/** previewCluster returns what a request would do, with everything that is missing for it. */
export const previewCluster = (projectId: string, body: Schema["ClusterCreateSpec"]) =>
  answer(
    api.POST("/v1/projects/{id}/cluster-previews", {
      params: { path: { id: projectId }, query: { incomplete: true } },
      body,
    }),
  );
