// What the server says is still missing for a first cluster.
import { answer, api, type Schema } from "../api/client";
import { clusters, hosts, images, projects, subnets, tenants } from "../api/store";
import { canOnSystem, session } from "../api/stream";
import { sentence } from "../format";
import { t } from "../text";
import { useAsync } from "../ui/useAsync";

export type Step = Schema["SetupStep"];

export const setupPath = "/setup";

export const canSetUp = () => canOnSystem("create");

/** firstCluster ignores warm clusters, which nobody has asked for yet. */
export const firstCluster = () =>
  clusters.all
    .filter((cluster) => !cluster.warm)
    .sort((a, b) => (a.createdTime ?? 0) - (b.createdTime ?? 0))[0];

export const isSettingUp = () =>
  canSetUp() && clusters.synced && clusters.all.every((cluster) => cluster.warm);

/** useSetupStatus asks again whenever the stream changes something that the answer depends on. */
export function useSetupStatus() {
  const facts = [
    hosts.all.map(({ state, conditions }) => [state, conditions?.map((condition) => condition.status)]),
    images.all.map((image) => image.state),
    subnets.all.map((subnet) => subnet.privateIpCidr),
    tenants.all.length,
    projects.all.length,
    session.value,
  ];
  return useAsync(() => answer(api.GET("/v1/setup")), [JSON.stringify(facts)]);
}

export function SetupLink() {
  return canSetUp() ? (
    <a class="button" href={setupPath}>
      {t.setup.continue}
    </a>
  ) : null;
}

/** SetupHint leads from an empty list to the setup, until there is a cluster. */
export const SetupHint = () => (isSettingUp() ? <SetupLink /> : null);

/** Missing explains why the user cannot create a cluster yet. */
export function Missing() {
  const { value: status } = useSetupStatus();
  const step = status?.steps.find(({ id, done }) => !done && id !== "administrator");
  if (!step) return null;
  return (
    <>
      <p>{sentence(step.message)}</p>
      {step.action && <p>{sentence(step.action)}</p>}
      <SetupLink />
    </>
  );
}
