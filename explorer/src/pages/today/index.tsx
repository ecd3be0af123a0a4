export { NotFound as default } from "../../ui/layout";
