// A billing service with Watermill. Its argument is "default-acks" or "acks-all".
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/plugin"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func bill(received *message.Message) ([]*message.Message, error) {
	var order struct {
		ID    string
		Cents int
	}
	if err := json.Unmarshal(received.Payload, &order); err != nil {
		return nil, err
	}
	invoice, err := json.Marshal(map[string]any{"order": order.ID, "cents": order.Cents})
	return []*message.Message{message.NewMessage(watermill.NewUUID(), invoice)}, err
}

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	logger := watermill.NewStdLogger(false, false)

	reading := kafka.DefaultSaramaSubscriberConfig()
	reading.Consumer.Offsets.Initial = sarama.OffsetOldest
	subscriber, err := kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: brokers, Unmarshaler: kafka.DefaultMarshaler{}, ConsumerGroup: "billing",
		OverwriteSaramaConfig: reading,
	}, logger)
	must(err)

	// By default, the publisher waits only for the leader.
	config := kafka.DefaultSaramaSyncPublisherConfig()
	if os.Args[1] == "acks-all" {
		config.Producer.RequiredAcks = sarama.WaitForAll
	}
	publisher, err := kafka.NewPublisher(kafka.PublisherConfig{
		Brokers: brokers, Marshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: config,
	}, logger)
	must(err)

	router, err := message.NewRouter(message.RouterConfig{}, logger)
	must(err)
	router.AddPlugin(plugin.SignalsHandler)
	router.AddHandler("billing", "orders", subscriber, "invoices", publisher, bill)
	must(router.Run(context.Background()))
}
