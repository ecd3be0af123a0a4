//! The manifest lists methods that the contract has.

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../../contracts/reference-tables/manifest.toml");
    precinto_contract_testing::check_manifest::<reference_tables::ReferenceTables>(manifest);
}
