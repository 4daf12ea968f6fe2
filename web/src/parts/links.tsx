import type { Schema } from "../api/client";
import type { Collection } from "../api/collection";
import { collections, projectName, projects, warmPools } from "../api/store";
import { term } from "../format";
import { t } from "../text";

/** linkTo links to an object's page. If the user cannot see the object, only the text remains. */
export function linkTo(collection: Collection | undefined, id: string | undefined, text?: string) {
  const object = collection?.get(id);
  if (!object || !collection?.path) return text ?? object?.name;
  return <a href={collection.href(object.id)}>{text ?? object.name}</a>;
}

/** projectLink leads to the pool in the case of a warm cluster, whose project has the pool's id. */
export const projectLink = (id?: string) => linkTo(warmPools, id) ?? linkTo(projects, id, projectName(id));

/** entityName falls back on the recorded name for an object that is gone. */
export const entityName = ({ kind, id }: Schema["Entity"], recorded?: string) =>
  kind === "deployment" ? t.product : (collections.get(kind)?.get(id)?.name ?? recorded ?? term(kind));

export function entityLink(entity: Schema["Entity"], name = entityName(entity)) {
  return linkTo(collections.get(entity.kind), entity.id, name);
}
