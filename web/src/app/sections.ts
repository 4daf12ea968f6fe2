import { accountPage } from "../pages/account/Account";
import { auditSection } from "../pages/auditSection";
import { backupSection } from "../pages/Backups";
import { clusterSection } from "../pages/clusters/Clusters";
import { deletedPage } from "../pages/deletedPage";
import { diskSection } from "../pages/Disks";
import { flavorSection } from "../pages/Flavors";
import { hostSection } from "../pages/hosts/Hosts";
import { imageSection } from "../pages/Images";
import { orphanSection } from "../pages/orphanSection";
import { replicaSection } from "../pages/Replicas";
import { settingsPage } from "../pages/settings/page";
import { setupPage } from "../pages/setup/Setup";
import { subnetSection } from "../pages/Subnets";
import { taskSection } from "../pages/Tasks";
import { projectSection } from "../pages/tenancy/Projects";
import { tenantSection } from "../pages/tenancy/Tenants";
import { usersPage } from "../pages/Users";
import { vmSection } from "../pages/vms/VMs";
import { warmPoolSection } from "../pages/WarmPools";
import type { Destination, Section } from "../parts/section";
import { t } from "../text";

const groups: { title?: string; sections: Destination[] }[] = [
  {
    sections: [setupPage, clusterSection, vmSection, diskSection, backupSection, deletedPage, projectSection],
  },
  {
    title: t.nav.infrastructure,
    sections: [hostSection, imageSection, subnetSection, flavorSection, warmPoolSection, orphanSection],
  },
  {
    title: t.nav.system,
    sections: [
      tenantSection,
      usersPage,
      settingsPage,
      accountPage,
      taskSection,
      auditSection,
      replicaSection,
    ],
  },
];

/** navigation returns the sections that the user's role has access to, in groups. */
export function navigation() {
  return groups.map(({ title, sections }) => ({
    title,
    sections: sections.filter((section) => section.allowed?.() ?? true),
  }));
}

export const allowedPages = () => navigation().flatMap((group) => group.sections);

export const allowedSections = () => allowedPages().filter((page): page is Section => "collection" in page);
