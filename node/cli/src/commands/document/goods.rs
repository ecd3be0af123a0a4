//! `document move`: records and describes movements of goods under an ATA carnet.

use clap::Args;
use precinto_client::{
    Client,
    types::{CarnetMovement, Goods, MovementRequest, TransactionAnswer},
};
use precinto_protocol::{aeo::Date, documents::Movement};

use super::file::FileArg;
use crate::{
    TRANSACTION_TIMEOUT,
    input::parse_date,
    named::EnumParser,
    output::{
        self,
        received::{Receive, Received},
    },
};

/// Arguments of `document move`.
#[derive(Debug, Args)]
pub struct Move {
    #[command(flatten)]
    carnet: FileArg,
    /// Type of border crossing
    #[arg(value_parser = EnumParser(Movement::ALL, Movement::name))]
    movement: Movement,
    /// Date on the voucher, YYYY-MM-DD
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    day: Date,
    /// Goods that crossed, as ITEM:PIECES; 1:3,2:1 means three pieces of item 1 and one piece of
    /// item 2
    #[arg(long, required = true, value_name = "ITEM:PIECES", value_delimiter = ',', value_parser = parse_goods)]
    goods: Vec<Goods>,
    /// Number on the voucher; required for a crossing with the same type, date and goods as an
    /// earlier one
    #[arg(long, value_name = "NUMBER")]
    voucher: Option<u32>,
}

fn parse_goods(text: &str) -> Result<Goods, String> {
    let parse = || {
        let (item, pieces) = text.split_once(':')?;
        Some(Goods { item: item.trim().parse().ok()?, pieces: pieces.trim().parse().ok()? })
    };
    parse()
        .ok_or_else(|| "write the item number, a colon and the number of pieces, as in 1:3".into())
}

impl Move {
    /// Records the movement.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let carnet = self.carnet.digest()?;
        let movement = self.movement.to_string();
        let request = MovementRequest { movement, day: self.day.to_string(), goods: self.goods };
        Ok(match self.voucher {
            None => {
                client.move_goods(carnet, &request, Some(TRANSACTION_TIMEOUT)).keep_json().await?
            }
            Some(voucher) => {
                client
                    .move_goods_with_voucher(carnet, &request, voucher, Some(TRANSACTION_TIMEOUT))
                    .keep_json()
                    .await?
            }
        })
    }
}

/// Describes a movement in one line.
pub(crate) fn describe_movement(recorded: &CarnetMovement) -> String {
    let CarnetMovement { number, member, movement, day, goods, .. } = recorded;
    let parts = [
        Some(format!("{number}. {day} {movement} at {member}: {}", describe_goods(goods))),
        recorded.voucher.map(|it| format!("voucher {it}")),
        recorded.late.then(|| "LATE: after the carnet's last day".into()),
        recorded.cancelled_ms.map(|it| format!("CANCELLED at {} UTC", output::time(it))),
    ];
    let missing_exits = recorded
        .missing_exits
        .iter()
        .map(|it| format!("NO EXIT recorded by {}: {}", it.member, describe_goods(&it.goods)));
    parts.into_iter().flatten().chain(missing_exits).collect::<Vec<_>>().join("; ")
}

fn describe_goods(goods: &[Goods]) -> String {
    Vec::from_iter(goods.iter().map(|it| format!("{} of item {}", it.pieces, it.item))).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goods_parse_as_an_item_number_and_a_piece_count() {
        assert_eq!(parse_goods("2:15"), Ok(Goods { item: 2, pieces: 15 }));
        for bad in ["", "2", "2:", "2:-1", "a:1", "1:2:3"] {
            assert!(parse_goods(bad).is_err(), "{bad}");
        }
    }
}
