import { Trash2 } from "lucide-preact";
import type { Destination } from "../parts/section";
import { t } from "../text";
import { DeletedList } from "./later";

export const deletedPage: Destination = {
  title: t.deleted,
  path: "/deleted",
  icon: Trash2,
  List: DeletedList,
};
