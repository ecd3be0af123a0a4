import type { Messages } from "../../../text";
import { categories } from "../../../text/categories";
import { codes } from "../../controls/text/codes";
import { irregularities } from "../../controls/text/irregularities";
import { messages as records } from "../../records/messages";
import { terms } from "../terms";
import { editing } from "./text/editing";
import { page } from "./text/page";
import { viewing } from "./text/viewing";

/** Code lists have the same words as on a control result. */
export const messages = {
  ...categories,
  ...codes,
  ...irregularities,
  ...records,
  ...terms,
  ...editing,
  ...page,
  ...viewing,
} satisfies Messages;
