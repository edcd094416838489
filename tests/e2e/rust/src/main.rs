//! The scenario of ../transactions_test.py with rust-rdkafka.
use std::collections::HashSet;
use std::time::Duration;

use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaResult;
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};

const PARTITIONS: [i32; 3] = [0, 1, 2];
const TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> KafkaResult<()> {
    let args: Vec<String> = std::env::args().collect();
    let topic = args[2].as_str();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", &args[1]);
    let producer: BaseProducer = config.clone().set("transactional.id", topic).create()?;
    let group: BaseConsumer = config.clone().set("group.id", topic).create()?;

    producer.init_transactions(TIMEOUT)?;
    for (value, offset) in [("committed", Some(1)), ("aborted", Some(2)), ("last", None)] {
        producer.begin_transaction()?;
        for partition in PARTITIONS {
            let record = BaseRecord::<(), str>::to(topic).partition(partition).payload(value);
            producer.send(record).map_err(|(error, _)| error)?;
        }
        producer.flush(TIMEOUT)?;
        if let Some(offset) = offset {
            let mut offsets = TopicPartitionList::new();
            offsets.add_partition_offset(topic, 0, Offset::Offset(offset))?;
            producer.send_offsets_to_transaction(&offsets, &group.group_metadata().unwrap(), TIMEOUT)?;
        }
        match value {
            "aborted" => producer.abort_transaction(TIMEOUT)?,
            _ => producer.commit_transaction(TIMEOUT)?,
        }
    }

    let reader: BaseConsumer = config.set("group.id", format!("{topic}-reader")).set("auto.offset.reset", "earliest").create()?;
    reader.subscribe(&[topic])?;
    let mut unfinished = HashSet::from(PARTITIONS);
    while !unfinished.is_empty() {
        let Some(message) = reader.poll(TIMEOUT).transpose()? else { continue };
        let value = String::from_utf8_lossy(message.payload().unwrap_or_default());
        println!("{} {value}", message.partition());
        if value == "last" {
            unfinished.remove(&message.partition());
        }
    }
    Ok(())
}
