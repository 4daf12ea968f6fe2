// The forms of the setup that have no page of their own.
import { answer, api, on } from "../../api/client";
import { hosts, images, tenants } from "../../api/store";
import { GiB } from "../../format";
import { sum } from "../../lists";
import { NameInput, optionsOf } from "../../parts/fields";
import type { QuotaLine } from "../../parts/Quota";
import { t } from "../../text";
import { Select, type Values } from "../../ui/Form";
import { InlineForm } from "../../ui/InlineForm";
import { toastError } from "../../ui/toast";
import { reservable } from "../hosts/capacity";
import { enableWith } from "../settings/ClusterTypes";
import { createSubnet, SubnetFields } from "../subnets/forms";
import { createTenant, LimitFields } from "../tenancy/limits";

export function SubnetForm() {
  return (
    <InlineForm verb={t.subnet.add} send={createSubnet}>
      <SubnetFields />
    </InlineForm>
  );
}

export function ClusterTypeForm() {
  const usable = images.all.filter((image) => image.nodeImage && image.state === "READY");
  if (usable.length === 0) return <p>{t.clusterType.noImage}</p>;
  return (
    <InlineForm verb={t.clusterType.enable} send={(values) => enableWith(values("image"))}>
      <Select label={t.clusterType.image} name="image" options={optionsOf(usable)} />
    </InlineForm>
  );
}

/** createProject gives the project all that is left of the tenant's quota. */
function createProject(tenantId: string, name: string) {
  return api.POST("/v1/tenants/{id}/projects", { ...on({ id: tenantId }), body: { name } });
}

function capacityOfHosts(): QuotaLine[] {
  const cpus = Math.floor(sum(hosts.all, (host) => reservable(host, "milliCpu")) / 1000);
  const memory = Math.floor(sum(hosts.all, (host) => reservable(host, "memory")) / GiB);
  return [
    { key: "vm.cpu", value: cpus || 64, unit: "COUNT" },
    { key: "vm.memory", value: memory || 128, unit: "GB" },
  ];
}

export function TenantForm() {
  async function send(values: Values) {
    const task = await answer(createTenant(values));
    // The tenant ends this step and its form. If the project fails, the next step asks for it again.
    await createProject(task.entity.id, values("project")).catch(toastError);
  }
  return (
    <InlineForm verb={t.setup.tenantAndProject} send={send}>
      <div class="columns">
        <NameInput label={t.field.tenant} defaultValue="main" />
        <NameInput label={t.field.project} name="project" defaultValue="main" />
      </div>
      <p class="muted">{t.setup.quotaHint}</p>
      <LimitFields limits={capacityOfHosts()} />
    </InlineForm>
  );
}

export function ProjectForm() {
  if (tenants.all.length === 0) return <p>{t.tenant.empty}</p>;
  return (
    <InlineForm verb={t.project.add} send={(values) => createProject(values("tenant"), values("name"))}>
      <div class="columns">
        <Select label={t.field.tenant} name="tenant" options={optionsOf(tenants.all)} />
        <NameInput label={t.field.project} defaultValue="main" />
      </div>
    </InlineForm>
  );
}
